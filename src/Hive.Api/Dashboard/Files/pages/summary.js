// What an object says of itself, in the words that suit its kind.
import { backendsOf } from '../applications.js';
import { amount, bytes } from '../charts.js';
import { make, mood } from '../dom.js';
import { conditionMood, healthOf } from '../health.js';
import { age } from '../live.js';
import { addressOf, badge, clock, count, grid, labelText, linkOf, pairs } from '../parts.js';
import { selectorText } from '../selectors.js';
import { showButton } from './secrets.js';

/** @type {(resource: string, namespace: string, name: string, group?: string) => any} */
const link = (resource, namespace, name, group = '') => name && make('a', { href: addressOf({ group, resource, namespace, name }) }, name);

/** @type {(title: string, titles: string[], rows: any[][]) => any} */
const section = (title, titles, rows) => rows.length > 0 && [make('h2', {}, title), grid(titles, rows)];

/** @type {(list: any) => any[]} */
const each = list => Array.isArray(list) ? list : [];

/**
 * @param {any} resource
 * @param {any} value
 * @param {any[]} catalog All resources, to find those of the owners.
 */
export function summaryOf(resource, value, catalog) {
  const { metadata, status = {} } = value, isBuiltIn = !resource.group.includes('.') || resource.group.endsWith('.k8s.io');
  const { facts = [], parts = [] } = (isBuiltIn && DETAILS[resource.kind]?.({ spec: {}, status, ...value })) || {};
  const owners = each(metadata.ownerReferences).map(({ apiVersion, kind, name }) => {
    const known = catalog.find(one => one.kind === kind && one.group === (apiVersion.includes('/') ? apiVersion.split('/')[0] : ''));
    return known ? [linkOf({ group: known.group, resource: known.name, kind, name, namespace: known.namespaced ? metadata.namespace : '' }),
      ' ']
      : `${kind} ${name} `;
  });
  const labels = Object.entries(metadata.labels ?? {}).map(([key, text]) => make('span', { className: 'chip' }, `${key}=${text}`));
  return [
    pairs([
      ...facts, ['Message', typeof status.message === 'string' && status.message], ['Owner', owners],
      ['Created', metadata.creationTimestamp && `${clock(metadata.creationTimestamp)} (${age(metadata.creationTimestamp)} ago)`],
      ['Labels', labels], ['Waits for', metadata.deletionTimestamp && metadata.finalizers?.join(', '), 'wait'],
    ]),
    parts,
    section('Conditions', ['Condition', 'Status', 'Reason'], each(status.conditions).map(condition =>
      [condition.type, badge(conditionMood(condition), condition.status),
        [condition.reason, condition.message].filter(Boolean).join(': ')])),
  ];
}

/** @param {any} run */
const ending = run => `${run.reason ?? 'Ended'}, exit code ${run.exitCode}${run.finishedAt ? `, at ${clock(run.finishedAt)}` : ''}`
  + `${run.message ? `: ${run.message}` : ''}`;

/** @param {any} container */
const resourcesOf = ({ resources = {} }) =>
  [resources.requests && `requests ${labelText(resources.requests)}`, resources.limits && `limits ${labelText(resources.limits)}`]
    .filter(Boolean).join('; ');

/** @type {(spec: any) => any[]} */
const containersOf = spec => [
  ...each(spec.initContainers).map(one => ({ ...one, title: `${one.name} (init)` })),
  ...each(spec.containers).map(one => ({ ...one, title: one.name })),
];

/** @type {(container: any, status: any) => HTMLElement} */
function containerCard(container, { state = {}, lastState = {}, ready = false, restartCount = 0 } = {}) {
  const { waiting, running, terminated } = state, last = terminated ?? lastState.terminated;
  const [colour, text] = running ? [ready ? 'good' : 'wait', ready ? 'running' : 'running, not ready']
    : terminated ? [terminated.exitCode ? 'bad' : 'good', terminated.reason ?? 'ended']
      : [mood(waiting?.reason ?? '') || 'wait', waiting?.reason ?? 'not started'];
  return make('section', { className: 'card container' }, make('h3', {}, container.title, ' ', badge(colour, text)), pairs([
    ['Image', container.image], ['Waits for', waiting?.message], ['Resources', resourcesOf(container)],
    ['Restarts', restartCount > 0 && String(restartCount)], ['Last run ended', last && ending(last), last?.exitCode ? 'bad' : ''],
  ]));
}

/** @param {any} value */
function workload(value) {
  const { spec, kind } = value, health = healthOf(kind, value);
  const template = spec.template?.spec ?? spec.jobTemplate?.spec?.template?.spec ?? {};
  return {
    facts: [[kind === 'Job' ? 'State' : 'Replicas', health.text], ['Schedule', spec.schedule],
      ['Selector', selectorText(spec.selector ?? {})],
        ['Account', link('serviceaccounts', value.metadata.namespace, template.serviceAccountName)]],
    parts: section('Containers', ['Name', 'Image', 'Resources'],
      containersOf(template).map(one => [one.title, one.image, resourcesOf(one)])),
  };
}

/** @param {any} peer */
function peerText({ ipBlock, podSelector, namespaceSelector }) {
  if (ipBlock) return `${ipBlock.cidr}${ipBlock.except ? ` except ${ipBlock.except.join(', ')}` : ''}`;
  const [pods, spaces] = [podSelector, namespaceSelector].map(selector => selectorText(selector ?? {}));
  const where = !namespaceSelector ? 'this namespace' : spaces ? `namespaces with ${spaces}` : 'all namespaces';
  return `${pods ? `pods with ${pods}` : 'all pods'} in ${where}`;
}

/** @type {(spec: any, type: string, peers: string) => any} */
function policyRules(spec, type, peers) {
  if (!each(spec.policyTypes).includes(type)) return 'not restricted by this policy';
  const rules = each(spec[type.toLowerCase()]).map(rule => {
    const ports = each(rule.ports).map(({ port, endPort, protocol }) =>
      `${port ?? 'all'}${endPort ? `-${endPort}` : ''}/${protocol ?? 'TCP'}`);
    return make('div', {},
      `${peers} ${each(rule[peers]).map(peerText).join(', or ') || 'anywhere'}, on ${ports.join(', ') || 'all ports'}`);
  });
  return rules.length > 0 ? rules : 'nothing is allowed by this policy';
}

/** @type {(ingress: any, host: string) => any} */
function hostOf({ spec }, host) {
  const scheme = each(spec.tls).some(({ hosts }) => each(hosts).includes(host)) ? 'https' : 'http';
  return host.includes('*') ? host : make('a', { href: `${scheme}://${host}/`, target: '_blank', rel: 'noopener' }, host);
}

/** @param {Record<string, string>} [offers] */
const offersOf = (offers = {}) => Object.entries(offers)
  .map(([name, quantity]) => `${name} ${/^(memory|ephemeral-storage|hugepages-)/.test(name) ? bytes(amount(quantity)) : quantity}`)
  .join(', ');

/** @param {any} status */
const balancerOf = status => each(status.loadBalancer?.ingress).map(one => one.ip ?? one.hostname).join(', ');

/** @type {Record<string, (value: any) => { facts?: any[][], parts?: any }>} */
const DETAILS = {
  Deployment: workload, StatefulSet: workload, DaemonSet: workload, ReplicaSet: workload, Job: workload, CronJob: workload,
  Pod: value => {
    const { metadata, spec, status } = value, health = healthOf('Pod', value);
    const statuses = [...each(status.initContainerStatuses), ...each(status.containerStatuses)];
    const claims = each(spec.volumes).filter(volume => volume.persistentVolumeClaim)
      .map(volume => [link('persistentvolumeclaims', metadata.namespace, volume.persistentVolumeClaim.claimName), ' ']);
    return {
      facts: [['State', health.text, health.mood], ['Node', link('nodes', '', spec.nodeName)], ['Address', status.podIP],
        ['Claims', claims]],
      parts: [make('h2', {}, 'Containers'),
        containersOf(spec).map(one => containerCard(one, statuses.find(({ name }) => name === one.name)))],
    };
  },
  Service: ({ spec, status }) => ({
    facts: [['Type', spec.type], ['Address', spec.externalName ?? spec.clusterIP], ['From outside', balancerOf(status)],
      ['Selector', labelText(spec.selector) || 'none']],
    parts: section('Ports', ['Name', 'Port', 'Port of the pods', 'Port on the nodes'],
      each(spec.ports).map(port => [port.name, `${port.port}/${port.protocol}`, port.targetPort, port.nodePort])),
  }),
  Ingress: value => ({
    facts: [['Class', value.spec.ingressClassName], ['Address', balancerOf(value.status)], ['TLS', each(value.spec.tls)
      .map(({ hosts, secretName }) =>
        make('div', {}, `${each(hosts).join(', ')} with `, link('secrets', value.metadata.namespace, secretName)))]],
    parts: section('Rules', ['Host', 'Path', 'Service', 'Port'], backendsOf(value).map(({ host, path, service }) =>
      [hostOf(value, host), path, link('services', value.metadata.namespace, service?.name),
        service?.port?.number ?? service?.port?.name])),
  }),
  NetworkPolicy: ({ spec }) => ({
    facts: [['Applies to', peerText({ podSelector: spec.podSelector })], ['Incoming', policyRules(spec, 'Ingress', 'from')],
      ['Outgoing', policyRules(spec, 'Egress', 'to')]],
  }),
  PersistentVolumeClaim: ({ spec, status }) => ({
    facts: [['Phase', status.phase, mood(status.phase)], ['Class', spec.storageClassName],
      ['Volume', link('persistentvolumes', '', spec.volumeName)],
      ['Size', status.capacity?.storage ?? spec.resources?.requests?.storage], ['Access', each(spec.accessModes).join(', ')]],
  }),
  PersistentVolume: ({ spec, status }) => ({
    facts: [['Phase', status.phase, mood(status.phase)], ['Class', spec.storageClassName], ['Size', spec.capacity?.storage],
      ['Claim', link('persistentvolumeclaims', spec.claimRef?.namespace, spec.claimRef?.name)],
        ['When released', spec.persistentVolumeReclaimPolicy]],
  }),
  Node: ({ spec, status }) => ({
    facts: [['Addresses', each(status.addresses).map(one => one.address).join(', ')], ['Runtime', status.nodeInfo?.containerRuntimeVersion],
      ['Version', status.nodeInfo?.kubeletVersion], ['Offers', offersOf(status.allocatable)],
      ['Taints', each(spec.taints).map(({ key, value, effect }) => `${key}${value ? `=${value}` : ''}:${effect}`).join(', '), 'wait']],
  }),
  Event: ({ involvedObject, regarding, reason, message, note }) => {
    const { kind, name } = involvedObject ?? regarding ?? {};
    return { facts: [['Object', `${kind} ${name}`], [reason, message ?? note]] };
  },
  ConfigMap: ({ data = {} }) => ({ parts: Object.entries(data).map(([key, text]) => [make('h2', {}, key), make('pre', {}, text)]) }),
  Secret: ({ type, data = {} }) => ({
    facts: [['Type', type]],
    parts: section('Data', ['Key', 'Size', 'Value'], Object.entries(data)
      .map(([key, text]) => [key, count(atob(text ?? '').length, 'byte'), showButton(key, text ?? '')])),
  }),
};
