// The logs of all containers of a pod or a workload, merged by time, in their own colours.
import { follow, get, listIfAllowed, queryOf, source, time } from '../api.js';
import { make } from '../dom.js';
import { alertOf, button, clock, count, soft } from '../parts.js';
import { podQuery } from '../selectors.js';
import { repeat, throttled } from '../timing.js';

const ASK_EVERY = 3000, DRAW_EVERY = 100;
const STREAMS = 24, PODS = 200, FIRST_LINES = 500, KEPT_LINES = 5000, LONGEST_LINE = 16384;
const SPANS = [['', 'live'], ['3600', 'last hour'], ['86400', 'last day'], ['604800', 'last week']];
const ESCAPE = String.fromCharCode(27);
const CODES = new RegExp(`${ESCAPE}\\[([0-9;?]*)([A-Za-z])`);

/**
 * The colours and the bold type of a terminal become classes. Other codes are dropped.
 * @param {string} text
 */
function coloured(text) {
  const parts = text.split(CODES), spans = [];
  let colour = '', weight = '';
  for (let at = 0; at < parts.length; at += 3) {
    if (parts[at]) spans.push(colour || weight ? make('span', { className: `${colour} ${weight}` }, parts[at]) : parts[at]);
    const codes = parts[at + 2] === 'm' ? parts[at + 1].split(';').map(Number) : [];
    for (let index = 0; index < codes.length; index++) {
      const code = codes[index];
      if (code === 0 || code === 39) colour = '';
      if (code === 0 || code === 1 || code === 22) weight = code === 1 ? 'bold' : '';
      if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) colour = `ansi-${code % 10}`;
      if (code === 38 && codes[index + 1] === 5 && codes[index + 2] < 16) colour = `ansi-${codes[index + 2] % 8}`;
      if (code === 38 || code === 48) index += codes[index + 1] === 5 ? 2 : 4;
    }
  }
  return spans;
}

/** @param {any} pod */
const statusesOf = ({ status = {} }) =>
  [...status.initContainerStatuses ?? [], ...status.containerStatuses ?? [], ...status.ephemeralContainerStatuses ?? []];

/**
 * The runs of containers that have a log. A container that waits for its restart shows its last run.
 * @type {(pods: any[], name: string, wantsPrevious: boolean) => { key: string, pod: any, container: string, previous: boolean }[]}
 */
const runsOf = (pods, name, wantsPrevious) => pods.flatMap(pod => statusesOf(pod).flatMap(({ name: container, state, lastState }) => {
  const previous = wantsPrevious || Boolean(state?.waiting), run = previous ? lastState?.terminated : state?.running ?? state?.terminated;
  return run && (!name || name === container) ? [{ key: `${pod.metadata.uid} ${container} ${run.startedAt}`, pod, container, previous }]
    : [];
}));

class LogView {
  element = make('pre', { className: 'log', tabIndex: 0, ariaLabel: 'Log' });
  filter = '';
  /** @type {any[]} */
  #waiting = [];

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.flush = throttled(DRAW_EVERY, signal, () => this.#draw());
  }

  /** @type {(line: string, origin: string, number: number) => void} */
  add(line, origin, number) {
    const space = line.indexOf(' '), at = Date.parse(line.slice(0, space));
    this.#waiting.push({ at: at || Date.now(), text: at ? line.slice(space + 1) : line, origin, number });
    if (this.#waiting.length > 2 * KEPT_LINES) this.#waiting.splice(0, KEPT_LINES);
    this.flush();
  }

  /** @param {string} filter */
  show(filter) {
    this.filter = filter.toLowerCase();
    for (const line of this.element.children) line.hidden = !line.textContent.toLowerCase().includes(this.filter);
  }

  #draw() {
    const { element } = this, isAtEnd = element.scrollTop + element.clientHeight > element.scrollHeight - 30;
    let before = element.lastChild, next = null;
    for (const { at, text, origin, number } of this.#waiting.splice(0).sort((a, b) => a.at - b.at).slice(-KEPT_LINES).reverse()) {
      while (before && before.at > at) [next, before] = [before, before.previousSibling];
      const line = make('div', {}, make('span', { className: 'soft' }, `${clock(at)} `),
        make('span', { className: `ansi-${[4, 5, 6, 3][number % 4]}` }, `${origin} `), coloured(text));
      next = element.insertBefore(Object.assign(line, { at, hidden: !line.textContent.toLowerCase().includes(this.filter) }), next);
    }
    for (let extra = element.childElementCount - KEPT_LINES; extra > 0; extra--) element.firstChild.remove();
    if (isAtEnd) element.scrollTop = element.scrollHeight;
  }
}

/** @type {(place: HTMLElement, about: any, signal: AbortSignal) => Promise<void>} */
export async function logs(place, about, signal) {
  if (time.at) return place.append(soft('Logs are read in the present only. The History has the last lines of each crash.'));
  if (!source.isCurrent) return place.append(soft('Logs cannot be read without a majority.'));
  const spec = about.value.spec.template?.spec ?? about.value.spec;
  const options = (/** @type {string} */ list, /** @type {string} */ suffix) =>
    (spec[list] ?? []).map((/** @type {any} */ { name }) => make('option', { value: name }, name + suffix));
  const choice = make('select', { ariaLabel: 'Container' }, make('option', { value: '' }, 'all containers'),
    options('initContainers', ' (init)'), options('containers', ''), options('ephemeralContainers', ' (ephemeral)'));
  const previous = make('input', { type: 'checkbox' }), output = make('div');
  const filter = make('input', { type: 'search', placeholder: 'Filter ( / )', ariaLabel: 'Filter lines' });
  const span = make('select', { ariaLabel: 'Span of the log' }, SPANS.map(([value, title]) => make('option', { value }, title)));
  const save = button('Download', async () => download(output, `${about.object}.log`));
  place.append(make('div', { className: 'row' }, choice, span, make('label', {}, previous, ' Previous run'), filter, save), output);
  let reading = new AbortController();
  const read = () => {
    reading.abort();
    reading = new AbortController();
    const until = AbortSignal.any([signal, reading.signal]), view = new LogView(until), state = make('div');
    view.show(filter.value);
    filter.addEventListener('input', () => view.show(filter.value), { signal: until });
    output.replaceChildren(state, view.element);
    previous.disabled = Boolean(span.value);
    if (span.value) return readMerged(view, state, about, { container: choice.value, sinceSeconds: span.value }, until);
    return followAll(view, state, about, choice.value, previous.checked, until);
  };
  for (const control of [choice, span, previous]) control.addEventListener('change', read);
  await read();
}

/**
 * Saves the lines that pass the filter as a file, each with its full time.
 * @type {(output: HTMLElement, name: string) => void}
 */
function download(output, name) {
  const lines = [...output.querySelectorAll('.log > div:not([hidden])')].map((/** @type {any} */ line) => {
    const text = line.textContent.slice(line.firstChild.textContent.length);
    return `${new Date(line.at).toISOString()} ${text}\n`;
  });
  const href = URL.createObjectURL(new Blob(lines, { type: 'text/plain' }));
  make('a', { href, download: name }).click();
  URL.revokeObjectURL(href);
}

/** @type {(about: any, pod: string, container: string) => string} */
const originOf = (about, pod, container) =>
  about.resource.kind === 'Pod' ? container : `${pod.replace(`${about.object}-`, '')}/${container}`;

/**
 * Shows the lines of all runs, also those of pods that are gone.
 * @type {(view: LogView, state: HTMLElement, about: any, filters: object, signal: AbortSignal) => Promise<void>}
 */
async function readMerged(view, state, about, filters, signal) {
  const isPod = about.resource.kind === 'Pod', numbers = new Map();
  const query = queryOf({ ...filters, ...isPod ? {} : podQuery(about.resource.kind, about.value), merged: true, tailLines: KEPT_LINES });
  try {
    const { lines, notes } = await get(`/api/v1/namespaces/${about.space}/pods/${isPod ? about.object : '-'}/log?${query}`, { signal });
    for (const line of lines) {
      const origin = originOf(about, line.pod, line.container);
      if (!numbers.has(origin)) numbers.set(origin, numbers.size);
      view.add(`${line.time} ${line.text.slice(0, LONGEST_LINE)}`, origin, numbers.get(origin));
    }
    const amount = `${lines.length === KEPT_LINES ? 'The newest ' : ''}${count(lines.length, 'line')}`;
    state.replaceChildren(soft(`${amount} of present and former containers.`));
    for (const note of notes) state.append(soft(`Note: ${note}.`));
  } catch (problem) {
    if (!signal.aborted) state.replaceChildren(alertOf(/** @type {Error} */ (problem)));
  }
}

/** @type {(view: LogView, state: HTMLElement, about: any, container: string, previous: boolean, signal: AbortSignal) => Promise<void>} */
function followAll(view, state, about, container, previous, signal) {
  const isPod = about.resource.kind === 'Pod', begun = new Set();
  let open = 0;
  return repeat(ASK_EVERY, signal, async () => {
    const pods = isPod ? [about.value]
      : await listIfAllowed('', 'pods', about.space, { ...podQuery(about.resource.kind, about.value), limit: PODS });
    if (!pods) throw new Error('Listing the pods is forbidden for you.');
    const runs = runsOf(pods, container, previous).filter(run => !begun.has(run.key)), taken = runs.slice(0, STREAMS - open);
    for (const run of taken) {
      const origin = originOf(about, run.pod.metadata.name, run.container);
      const number = begun.add(run.key).size;
      open++;
      stream(run, signal, line => view.add(line, origin, number))
        .catch(problem => signal.aborted || view.add(`${ESCAPE}[31mThe log cannot be read: ${problem.message}`, origin, number))
        .finally(() => open--);
    }
    state.replaceChildren(begun.size === 0 ? soft(previous ? 'No container has a previous run.' : 'No container has started yet.')
      : runs.length > taken.length ? soft(`Only ${STREAMS} containers are followed at once. Open a pod to see its log.`) : '');
  }, problem => state.replaceChildren(alertOf(problem)));
}

/** @type {(run: { pod: any, container: string, previous: boolean }, signal: AbortSignal, take: (line: string) => void) => Promise<void>} */
async function stream({ pod: { metadata }, container, previous }, signal, take) {
  const query = new URLSearchParams({ container, tailLines: `${FIRST_LINES}`, timestamps: 'true',
    [previous ? 'previous' : 'follow']: 'true' });
  let rest = '';
  await follow(`/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/log?${query}`, signal, (/** @type {string} */ text) => {
    const lines = (rest + text).split('\n');
    rest = (lines.pop() ?? '').slice(0, LONGEST_LINE);
    for (const line of lines) take(line.slice(0, LONGEST_LINE));
  });
  if (rest) take(rest);
}
