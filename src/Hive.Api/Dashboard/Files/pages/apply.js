// Makes objects from manifests, after a look at what they would do.
import { ApiError, objectPath, resources, send, time } from '../api.js';
import { make, notice } from '../dom.js';

export async function apply(content, words, signal, namespace) {
  const text = make('textarea', { spellcheck: false, ariaLabel: 'Manifests', placeholder: 'apiVersion: apps/v1\nkind: Deployment\n...' });
  const output = make('div', { role: 'status' });
  const button = (title, act) => {
    const made = make('button', { type: 'button', disabled: Boolean(time.ago) }, title);
    made.addEventListener('click', () => act().catch(problem => notice(problem.message)));
    return made;
  };
  content.append(make('h1', {}, 'Apply'), text, make('div', { className: 'row' },
    button('Plan', () => plan(text.value, namespace, output)), button('Apply', () => write(text.value, namespace, '', output))), output);
}

/** Applies every document below a path: that of the cluster, or of a branch. */
async function write(text, namespace, prefix, output) {
  const documents = await send('POST', '/hive/v1/manifests', text, 'application/yaml');
  const told = [];
  for (const document of documents.items) {
    const [group, version] = document.apiVersion.includes('/') ? document.apiVersion.split('/') : ['', document.apiVersion];
    const known = (await resources()).find(resource => resource.group === group && resource.kind === document.kind);
    if (!known) throw new ApiError(404, `The cluster has no kind ${document.kind} in ${document.apiVersion}.`);
    const path = objectPath({ ...known, version }, document.metadata.namespace ?? (namespace || 'default'), document.metadata.name);
    await send('PATCH', `${prefix}${path}?fieldManager=hive-ui&force=true`, JSON.stringify(document), 'application/apply-patch+yaml');
    told.push(make('p', { className: 'good' }, `${document.kind} ${document.metadata.name} ${prefix ? 'would be applied' : 'applied'}`));
  }
  output.replaceChildren(...told);
}

/** Applies to a copy of the cluster, lets it settle there, and tells what became of the pods. */
async function plan(text, namespace, output) {
  const branch = await send('POST', '/branches', '');
  try {
    await write(text, namespace, branch.path, output);
    const { pods, stopped } = await send('POST', branch.path, '');
    const say = { starts: pod => `would start on ${pod.node}`, pending: pod => `would find no node: ${pod.reason}`, ends: pod => `would end on ${pod.node}` };
    output.append(make('dl', {}, pods.flatMap(pod => [make('dt', {}, `${pod.namespace}/${pod.name}`), make('dd', { className: pod.fate === 'pending' ? 'bad' : '' }, say[pod.fate](pod))])));
    if (stopped) output.append(make('p', { className: 'bad' }, `This plan is incomplete. It was stopped because ${stopped}.`));
    else if (!pods.length) output.append(make('p', {}, 'No pod would start or end.'));
  } finally {
    await send('DELETE', branch.path);
  }
}
