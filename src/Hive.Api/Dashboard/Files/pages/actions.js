// The buttons of an object. Only those appear that the caller may use.
import { get, may, send, source, time } from '../api.js';
import { make } from '../dom.js';
import { ask, button, count, grid, openDialog, soft } from '../parts.js';
import { repeat } from '../timing.js';
import { askForValue } from './secrets.js';

const MERGE = 'application/merge-patch+json', PODS = { group: '', name: 'pods' };
const MOST_REPLICAS = 2 ** 31 - 1, EVICT_EVERY = 2000;

/** @type {(path: string, patch: unknown) => Promise<unknown>} */
const merge = (path, patch) => send('PATCH', `${path}?fieldManager=hive-ui`, JSON.stringify(patch), MERGE);

/** @param {any} about */
export async function actions(about) {
  const { resource, space, object, path, value } = about;
  if (time.at || !source.isCurrent) return [];
  const allowed = (/** @type {string} */ verb, part = '') => resource.verbs.includes(verb) && may(verb, resource, space, object, part);
  const isNode = resource.kind === 'Node' && !resource.group;
  const [canDelete, canPatch, canScale, canEvict] = await Promise.all([allowed('delete'), allowed('patch'),
    resource.subresources.includes('scale') && allowed('patch', 'scale'), isNode && may('create', PODS, '', '', 'eviction')]);
  const isClosed = Boolean(value.spec?.unschedulable);
  return [
    canScale && button('Scale', () => scale(about)),
    canPatch && ['Deployment', 'StatefulSet', 'DaemonSet'].includes(resource.kind) && button('Restart', async () => {
      const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
      await merge(path, { spec: { template: { metadata: { annotations } } } });
      return `The pods of ${object} are replaced one after the other, as far as its update strategy allows.`;
    }),
    canPatch && resource.kind === 'Secret' && !resource.group && !value.immutable && button('Set a value', async () => {
      const patch = await askForValue(about.value);
      if (!patch) return '';
      await merge(path, patch);
      return `${object} has the new value.`;
    }),
    canPatch && isNode && button(isClosed ? 'Uncordon' : 'Cordon', async () => {
      await merge(path, { spec: { unschedulable: !isClosed } });
      return `${object} takes ${isClosed ? 'new pods again' : 'no new pods'}.`;
    }),
    canPatch && canEvict && button('Drain', () => drain(about)),
    canDelete && button('Delete', async () => {
      if (!await ask(`Delete ${resource.kind} ${object}?`, [], 'Delete it', 'danger')) return '';
      await send('DELETE', `${path}?propagationPolicy=Background`);
      location.hash = `#/list/${resource.group}/${resource.name}`;
      return `${object} is being deleted.`;
    }, 'danger'),
  ].filter(Boolean);
}

/** @param {any} about */
async function scale({ object, path, value }) {
  const field = make('input', { inputMode: 'numeric', ariaLabel: 'Replicas', value: value.spec.replicas ?? 1, autofocus: true });
  const check = () => /^\d+$/.test(field.value.trim()) && Number(field.value) <= MOST_REPLICAS ? ''
    : `"${field.value}" is no number of replicas. Type a whole number, such as 3.`;
  if (!await ask(`Scale ${object}`, [make('label', { className: 'row' }, 'Replicas', field)], 'Set replicas', 'primary', check)) return '';
  const replicas = Number(field.value);
  if (replicas === 0
    && !await ask(`Stop all pods of ${object}?`, [make('p', {}, 'With 0 replicas it serves nothing.')], 'Stop them', 'danger')) {
    return '';
  }
  await merge(`${path}/scale`, { spec: { replicas } });
  return `${object} is scaled to ${replicas}.`;
}

/**
 * Cordons a node and evicts its pods, as kubectl drain does. The eviction API keeps the disruption budgets.
 * @param {any} about
 */
async function drain({ object, path }) {
  const owner = (/** @type {any} */ pod) => pod.metadata.ownerReferences?.find((/** @type {any} */ one) => one.controller);
  /** @type {() => Promise<any[]>} */
  const read = async () => ((await get(`/api/v1/pods?fieldSelector=spec.nodeName=${object}`)).items ?? [])
    .filter((/** @type {any} */ pod) => owner(pod)?.kind !== 'DaemonSet' && !pod.metadata.annotations?.['kubernetes.io/config.mirror']);
  const nameOf = (/** @type {any} */ { metadata }) => `${metadata.namespace}/${metadata.name}`;
  const pods = await read();
  /** @type {(text: string, test: (pod: any) => unknown) => any} */
  const warning = (text, test) => pods.some(test)
    && make('p', { className: 'wait' }, `${text}: ${pods.filter(test).map(nameOf).join(', ')}.`);
  const uses = (/** @type {string} */ type) => (/** @type {any} */ pod) => pod.spec.volumes?.some((/** @type {any} */ one) => one[type]);
  const told = [
    make('p', {}, `The node takes no new pods, and ${count(pods.length, 'pod')} will be evicted. Pods of DaemonSets stay.`),
    warning('No controller brings these back', pod => !owner(pod)),
    warning('These lose the data of their emptyDir volumes', uses('emptyDir')),
    warning('These lose the files outside their volumes', pod => pod.metadata.annotations?.['hive.io/keep-files'] === 'true'),
    warning('These wait for the node, if their volumes lie on it', uses('persistentVolumeClaim')),
  ];
  if (!await ask(`Drain ${object}?`, told, 'Drain it', 'danger')) return '';
  await merge(path, { spec: { unschedulable: true } });
  const progress = make('div'), end = new AbortController();
  const dialog = openDialog(`Draining ${object}`, [progress, soft('Closing this stops the evictions. The node stays cordoned.')]);
  dialog.addEventListener('close', () => end.abort());
  let result = `${object} is cordoned, but not drained.`;
  await repeat(EVICT_EVERY, end.signal, async () => {
    const left = await read(), rows = [];
    for (const pod of left) if (!end.signal.aborted) rows.push([nameOf(pod), await evict(pod)]);
    progress.replaceChildren(grid(['Pod', 'State'], rows));
    if (left.length > 0) return;
    result = `${object} is drained.`;
    dialog.close();
  }, problem => progress.replaceChildren(make('p', { className: 'bad' }, problem.message)));
  return result;
}

/** @param {any} pod */
async function evict({ metadata: { namespace, name, uid, deletionTimestamp } }) {
  if (deletionTimestamp) return 'stopping';
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { namespace, name }, deleteOptions: { preconditions: { uid } } };
  return send('POST', `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, JSON.stringify(eviction))
    .then(() => 'stopping', problem => problem.code === 404 ? 'gone' : make('span', { className: 'wait' }, problem.message));
}
