// Makes objects from manifests, after a look at what they would do.
import { ApiError, get, listPath, may, objectPath, resources, send, source, time } from '../api.js';
import { diagnosisOf } from '../diagnoses.js';
import { make } from '../dom.js';
import { alertOf, button, count, pairs, soft } from '../parts.js';
import { difference } from '../undo.js';

const LISTED = 20, FEW = 5;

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
      action('Apply', () => write(text.value, namespace, '', output, applied)))), output));
  output.append(soft('Plan runs the controllers and the scheduler on a copy of the cluster, and tells what the manifests would do.'));
}

/**
 * Applies every document below a path: that of the cluster, or of a branch.
 * In a branch, `written` also gets the changed fields: null for a new object, and undefined if the caller may not read the old one.
 */
async function write(text, namespace, prefix, output, written) {
  if (!source.isCurrent) throw new ApiError(503, 'Nothing can be planned or changed without a majority.');
  const documents = await send('POST', '/hive/v1/manifests', text, 'application/yaml');
  for (const warning of documents.warnings ?? []) output.append(make('p', { className: 'wait' }, `Warning: ${warning}`));
  for (const document of documents.items) {
    const { apiVersion, kind, metadata: { name } } = document, space = document.metadata.namespace ?? (namespace || 'default');
    const [group, version] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
    const known = (await resources()).find(resource => resource.group === group && resource.kind === kind);
    if (!known) throw new ApiError(404, `The cluster has no kind ${kind} in ${apiVersion}.`);
    const resource = { ...known, version }, query = new URLSearchParams({ fieldSelector: `metadata.name=${name}` });
    const isCompared = prefix !== '' && await may('list', resource, known.namespaced ? space : '', name);
    const before = isCompared && (await get(`${prefix}${listPath(resource, space)}?${query}`)).items?.[0];
    const after = await send('PATCH', `${prefix}${objectPath(resource, space, name)}?fieldManager=hive-ui&force=true`,
      JSON.stringify(document), 'application/apply-patch+yaml');
    const both = before && JSON.stringify({ before: { ...before, apiVersion, kind }, after });
    written(`${kind} ${name}`, both ? (await send('POST', '/hive/v1/difference', both)).changes : isCompared ? null : undefined);
  }
}

/** Applies to a copy of the cluster, lets it settle there, and tells what `hive plan` tells. */
async function plan(text, namespace, output) {
  const branch = await send('POST', '/branches'), objects = [];
  try {
    await write(text, namespace, branch.path, output, (name, changes) => objects.push({ name, changes }));
    output.append(forecast(await send('POST', branch.path), objects));
  } finally {
    await send('DELETE', branch.path);
  }
}

/** The pods of one workload share a row if there are many. */
function podRows(heading, all, field, className) {
  const groups = [...Map.groupBy(all, one => `${one.namespace}/${all.length > FEW && one.workload || one.name}`)];
  return all.length > 0 && [make('h2', {}, heading), pairs(groups.slice(0, LISTED).map(([name, alike]) => [
    alike.length > 1 ? `${alike.length} of ${name}` : `${alike[0].namespace}/${alike[0].name}`,
    [...new Set(alike.map(one => one[field] || 'no node'))].sort().slice(0, field === 'node' ? FEW : 1).join(', '), className,
  ])), groups.length > LISTED && soft(`and ${count(groups.length - LISTED, 'other')}`)];
}

function forecast({ pods, stopped, settled = true, refused = [], diagnoses = [] }, objects) {
  const [starting, ending, pending, failing] = ['starts', 'ends', 'pending', 'fails'].map(fate => pods.filter(pod => pod.fate === fate));
  const waiting = pending.length + refused.reduce((all, workload) => all + (workload.heldBack ?? 0), 0);
  const isHarmful = pending.length + failing.length + refused.length + diagnoses.length > 0;
  const [colour, title] = isHarmful ? ['bad', 'This change would cause trouble']
    : stopped || !settled ? ['wait', 'This plan is incomplete'] : ['good', 'No trouble is foreseen'];
  const unready = failing.length > 0 ? `, ${failing.length} would not become ready` : '';
  const sum = pods.length + refused.length === 0 ? 'No pod would start or end.'
    : `${starting.length} would start, ${ending.length} would end, ${waiting} would stay pending${unready}.`;
  const fate = changes => changes === null ? 'be created' : !changes ? 'be applied' : changes.length > 0 ? 'change' : 'not change';
  return make('div', {},
    make('section', { className: `verdict ${colour}` },
      make('div', {}, make('h2', {}, title), make('p', {}, `${sum} Nothing was changed.`))),
    Boolean(stopped) && make('p', { className: 'bad' }, `This plan is incomplete. It was stopped because ${stopped}.`),
    !stopped && !settled && make('p', { className: 'bad' }, 'After 15 minutes the cluster would still be changing.'),
    diagnoses.map(diagnosis => diagnosisOf(diagnosis, false)),
    podRows('These would not get all their pods', refused, 'reason', 'bad'),
    podRows('These pods would find no node', pending, 'reason', 'bad'),
    podRows('These pods would not become ready', failing, 'reason', 'bad'),
    podRows('These pods would start', starting, 'node'), podRows('These pods would end', ending, 'node'),
    make('h2', {}, 'Objects'),
    objects.map(({ name, changes }) => [make('p', {}, `${name} would ${fate(changes)}`), changes?.length > 0 && difference(changes)]));
}
