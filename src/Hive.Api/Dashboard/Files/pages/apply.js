// Makes objects from manifests, after a look at what they would do.
import { ApiError, objectPath, resources, send, source, time } from '../api.js';
import { diagnosisOf } from '../diagnoses.js';
import { make } from '../dom.js';
import { alertOf, button, count, pairs, soft } from '../parts.js';
import { difference } from '../undo.js';

const LISTED = 20;

export async function apply(content, words, signal, namespace) {
  const text = make('textarea', { spellcheck: false, ariaLabel: 'Manifests', placeholder: 'apiVersion: apps/v1\nkind: Deployment\n...' });
  const output = make('div', { role: 'status' });
  const action = (title, act, className) => Object.assign(button(title, async () => {
    output.replaceChildren();
    await act().catch(problem => output.append(alertOf(problem)));
  }, className), { disabled: Boolean(time.at) });
  const applied = name => output.append(make('p', { className: 'good' }, `${name} applied`));
  content.append(make('h1', {}, 'Apply'), make('div', { className: 'split' }, make('div', {}, text, make('div', { className: 'row' },
    action('Plan', () => plan(text.value, namespace, output), 'primary'),
      action('Apply', () => write(text.value, namespace, '', applied)))), output));
  output.append(soft('Plan runs the controllers and the scheduler on a copy of the cluster, and tells what the manifests would do.'));
}

/** Applies every document below a path: that of the cluster, or of a branch. */
async function write(text, namespace, prefix, written) {
  if (!source.isCurrent) throw new ApiError(503, 'Nothing can be planned or changed without a majority.');
  const documents = await send('POST', '/hive/v1/manifests', text, 'application/yaml');
  for (const document of documents.items) {
    const [group, version] = document.apiVersion.includes('/') ? document.apiVersion.split('/') : ['', document.apiVersion];
    const known = (await resources()).find(resource => resource.group === group && resource.kind === document.kind);
    if (!known) throw new ApiError(404, `The cluster has no kind ${document.kind} in ${document.apiVersion}.`);
    const path = objectPath({ ...known, version }, document.metadata.namespace ?? (namespace || 'default'), document.metadata.name);
    await send('PATCH', `${prefix}${path}?fieldManager=hive-ui&force=true`, JSON.stringify(document), 'application/apply-patch+yaml');
    written(`${document.kind} ${document.metadata.name}`);
  }
}

/** Applies to a copy of the cluster, lets it settle there, and tells what `hive plan` tells. */
async function plan(text, namespace, output) {
  const branch = await send('POST', '/branches'), names = [];
  try {
    await write(text, namespace, branch.path, name => names.push(name));
    output.append(forecast(await send('POST', branch.path), names));
  } finally {
    await send('DELETE', branch.path);
  }
}

function forecast({ pods, stopped, settled = true, refused = [], diagnoses = [], objects = [] }, names) {
  const [starting, ending, pending] = ['starts', 'ends', 'pending'].map(fate => pods.filter(pod => pod.fate === fate));
  const waiting = pending.length + refused.reduce((all, workload) => all + (workload.heldBack ?? 0), 0);
  const isHarmful = pending.length + refused.length + diagnoses.length > 0;
  const [colour, title] = isHarmful ? ['bad', 'This change would cause trouble']
    : stopped || !settled ? ['wait', 'This plan is incomplete'] : ['good', 'No trouble is foreseen'];
  const sum = pods.length + refused.length === 0 ? 'No pod would start or end.'
    : `${starting.length} would start, ${ending.length} would end, ${waiting} would stay pending.`;
  const rows = (heading, all, field, className) => all.length > 0 && [make('h2', {}, heading),
    pairs(all.slice(0, LISTED).map(one => [`${one.namespace}/${one.name}`, one[field] || 'on no node', className])),
    all.length > LISTED && soft(`and ${count(all.length - LISTED, 'other')}`)];
  return make('div', {},
    make('section', { className: `verdict ${colour}` },
      make('div', {}, make('h2', {}, title), make('p', {}, `${sum} Nothing was changed.`))),
    Boolean(stopped) && make('p', { className: 'bad' }, `This plan is incomplete. It was stopped because ${stopped}.`),
    !stopped && !settled && make('p', { className: 'bad' }, 'After 15 minutes the cluster would still be changing.'),
    diagnoses.map(diagnosis => diagnosisOf(diagnosis, false)),
    rows('These would not get all their pods', refused, 'reason', 'bad'), rows('These pods would find no node', pending, 'reason', 'bad'),
    rows('These pods would start', starting, 'node'), rows('These pods would end', ending, 'node'),
    objects.slice(0, LISTED).map(({ object, changes = [] }) => changes.length > 0
      && [make('h2', {}, `${object.kind} ${object.name}`), difference(changes)]),
    soft(`Planned: ${names.join(', ')}.`));
}
