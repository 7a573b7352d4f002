// Charts of processor and memory. The cluster tells only the present use, so the samples begin when this tab first asks.
import { listIfAllowed, source, time } from './api.js';
import { make } from './dom.js';
import { alertOf, clock, soft } from './parts.js';
import { pause, repeat } from './timing.js';

const ASK_EVERY = 5000, KEPT = 30 * 60000, SHORTEST_AXIS = 5000, GAP = 60000;
const FOLLOWED_LATER = 6, LATER_EVERY = 20000;
const WIDTH = 300, HEIGHT = 60;
/** @type {Record<string, number>} */
const FACTORS = { n: 1e-9, u: 1e-6, m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40 };

/** @typedef {{ at: number, cpu: number, memory: number }} Sample */
/** @type {Map<string, Sample[]>} */
const series = new Map();
/** @type {Map<string, AbortController>} */
const later = new Map();

/** @param {string | undefined} quantity */
export const amount = quantity => (parseFloat(quantity ?? '') || 0) * (FACTORS[/[a-zA-Z]*$/.exec(quantity ?? '')?.[0] ?? ''] ?? 1);

/** @param {number} value */
export function bytes(value) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10)), scaled = value / 1024 ** power;
  return `${scaled.toFixed(scaled < 10 && power > 0 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

/** @param {number} value */
const cores = value => `${Number(value.toFixed(value < 1 ? 3 : 2))} ${value === 1 ? 'core' : 'cores'}`;

/** @type {(tag: string, attributes: Record<string, string | number>, ...children: Element[]) => SVGElement} */
export function shape(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/**
 * @param {string} title
 * @param {Sample[]} samples
 * @param {'cpu' | 'memory'} field
 * @param {(value: number) => string} format
 * @param {number} limit Zero if there is none.
 */
function chart(title, samples, field, format, limit) {
  const last = samples[samples.length - 1], begin = Math.min(samples[0].at, last.at - SHORTEST_AXIS);
  // A distant limit would press the line flat.
  const peak = Math.max(...samples.map(sample => sample[field]));
  const top = Math.max(limit < 4 * peak ? limit : 0, peak * 1.25, field === 'cpu' ? 0.01 : 1);
  const x = (/** @type {Sample} */ sample) => WIDTH * (sample.at - begin) / (last.at - begin);
  const y = (/** @type {Sample} */ sample) => HEIGHT * (1 - sample[field] / top);
  /** @type {Sample[][]} The line is broken where nothing was measured. */
  const runs = [];
  samples.forEach((sample, index) => index && sample.at - samples[index - 1].at < GAP ? runs.at(-1)?.push(sample) : runs.push([sample]));
  const paths = runs.flatMap(run => {
    const left = samples.length === 1 ? 0 : x(run[0]) - 2;
    const line = `M${left},${y(run[0])}${run.map(sample => `L${x(sample)},${y(sample)}`).join('')}`;
    return [shape('path', { class: 'area', d: `${line}V${HEIGHT}H${left}Z` }), shape('path', { class: 'line', d: line })];
  });
  const mood = limit && last[field] > 0.9 * limit ? 'wait' : '';
  return make('figure', { className: 'card chart' },
    make('figcaption', {}, make('span', { className: 'soft' }, `${title} `), make('strong', { className: mood }, format(last[field])),
      limit > 0 && make('span', { className: 'soft' }, ` of ${format(limit)}`)),
    shape('svg', { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': title }, ...paths),
    make('div', { className: 'axis' }, [clock(samples[0].at), `peak ${format(peak)}`, clock(last.at)].map(text => make('span', {}, text))));
}

/** @typedef {{ resource: string, namespace: string, query: Record<string, string> }} Subject */

/**
 * Adds a sample of the sum of some pods or nodes.
 * @param {Subject} subject
 * @returns {Promise<Sample[] | string>} The samples, or why there is no new one.
 */
async function measure({ resource, namespace, query }) {
  const key = JSON.stringify({ resource, namespace, query });
  const items = source.isCurrent ? await listIfAllowed('metrics.k8s.io', resource, namespace, query) : [];
  if (!items) return 'You may not see the use of processor and memory.';
  if (items.length === 0) return 'The use of processor and memory is unknown: nothing is measured now.';
  /** @type {any[]} */
  const uses = items.flatMap((/** @type {any} */ item) => item.containers ?? [item]);
  const sum = (/** @type {string} */ field) => uses.reduce((all, use) => all + amount(use.usage?.[field]), 0);
  const kept = (series.get(key) ?? []).filter(sample => sample.at > Date.now() - KEPT);
  series.set(key, [...kept, { at: Date.now(), cpu: sum('cpu'), memory: sum('memory') }]);
  return series.get(key) ?? [];
}

/**
 * The charts that were shown last go on slowly, so that they have no gap when the reader comes back.
 * @param {string} key
 */
async function measureLater(key) {
  const end = new AbortController();
  later.set(key, end);
  for (const [oldest, other] of [...later].slice(0, -FOLLOWED_LATER)) {
    other.abort();
    later.delete(oldest);
  }
  await pause(LATER_EVERY, end.signal);
  // After a failure the line has a gap. The page tells the reason when it is shown again.
  await repeat(LATER_EVERY, end.signal, async () => time.at || measure(JSON.parse(key)), () => end.abort());
}

/**
 * @param {HTMLElement} place
 * @param {Subject & { limits: () => { cpu: number, memory: number } }} of
 * @param {AbortSignal} signal
 */
export async function showCharts(place, { resource, namespace, query, limits }, signal) {
  if (time.at) return;
  const subject = { resource, namespace, query }, key = JSON.stringify(subject);
  later.get(key)?.abort();
  later.delete(key);
  signal.addEventListener('abort', () => measureLater(key));
  await repeat(ASK_EVERY, signal, async () => {
    const samples = await measure(subject), { cpu, memory } = limits();
    if (typeof samples === 'string') place.replaceChildren(soft(samples));
    else place.replaceChildren(chart('Processor', samples, 'cpu', cores, cpu), chart('Memory', samples, 'memory', bytes, memory));
  }, problem => place.replaceChildren(alertOf(new Error(`The use of processor and memory is unknown: ${problem.message}`))));
}
