// What runs out or grows old: backups, capacity, disks and certificates. Only the diagnoses above the facts judge them.
import { get, listIfAllowed, mayGet, source, time } from '../api.js';
import { amount, bytes, cores } from '../charts.js';
import { listOf } from '../diagnoses.js';
import { make } from '../dom.js';
import { age } from '../live.js';
import { readOperations, tableOf } from '../operations.js';
import { count, grid, keepFresh, linkOf, pairs, soft } from '../parts.js';

const FACTS = '/hive/v1/facts', ASK_EVERY = 15000, OPERATIONS_EVERY = 3000, DAY = 86400000;

/** @param {number} seconds */
const lengthOf = seconds => age(new Date(0).toISOString(), seconds * 1000);

/** @type {(seconds: number | null, otherwise: string) => string} */
const ago = (seconds, otherwise) => typeof seconds === 'number' ? `${lengthOf(seconds)} ago` : otherwise;

/** @type {(used: number, all: number, format: (value: number) => string) => any} */
const share = (used, all, format) => !(all > 0) ? 'unknown'
  : make('span', { className: 'share' }, make('progress', { max: all, value: used }), `${format(used)} of ${format(all)}`);

/** @param {any} facts */
const backupsOf = ({ backups, queens }) => pairs([
  ['State, keys and volumes', !backups ? 'unknown' : backups.configured ? ago(backups.ageSeconds, 'no backup yet')
    : ['no backup is set up; see ', make('code', {}, 'hive help backup')]],
  ['Schedule', backups?.configured && `every ${lengthOf(backups.intervalSeconds)}${backups.running ? '; one runs now' : ''}`],
  ['Verified', backups?.configured && ago(backups.verifiedAgeSeconds, 'never')], ['Problem', backups?.problem, 'wait'],
  ...queens.map((/** @type {any} */ queen) => [`Snapshot on ${queen.name}`,
    `${ago(queen.snapshotAgeSeconds, 'none is known')}${queen.snapshotFailed ? '; the last one failed' : ''}`]),
]);

/** @param {{ disks: any[], store: any }} facts */
const disksOf = ({ disks, store }) => grid(['Disk of', 'Used'], [
  ['the store, within its quota', share(store?.used, store?.quota, bytes)],
  ...disks.map(({ kind, name, capacity, available }) => [`${kind} ${name}`, share(capacity - available, capacity, bytes)]),
]);

/** @param {string | null} end */
function endOf(end) {
  if (!end) return 'unknown';
  const days = Math.floor((Date.parse(end) - Date.now()) / DAY);
  return `${end.slice(0, 10)}, ${days < 0 ? 'expired' : `in ${count(days, 'day')}`}`;
}

/** @param {{ certificates: any[] }} facts */
const certificatesOf = ({ certificates }) => grid(['Certificate of', 'Ends'], certificates
  .toSorted((a, b) => `${a.notAfter}`.localeCompare(`${b.notAfter}`))
  .map(one => [one.kind === one.name ? `the ${one.kind}` : `${one.kind} ${one.name}`, endOf(one.notAfter)]));

/** @param {[any[] | null, any[] | null]} lists The nodes and their metrics. */
function capacityOf([nodes, metrics]) {
  if (!nodes) return soft('You may not see the nodes.');
  const uses = new Map(metrics?.map(({ metadata, usage }) => [metadata.name, usage]));
  return grid(['Node', 'Processor', 'Memory'], nodes.map(({ metadata: { name }, status }) => {
    /** @type {(field: string, format: (value: number) => string) => any} */
    const cell = (field, format) =>
      uses.has(name) ? share(amount(uses.get(name)[field]), amount(status?.capacity?.[field]), format) : 'unknown';
    return [linkOf({ group: '', resource: 'nodes', kind: '', name }), cell('cpu', cores), cell('memory', bytes)];
  }));
}

/** @type {(content: HTMLElement, words: string[], signal: AbortSignal) => Promise<void>} */
export async function upkeep(content, words, signal) {
  content.append(make('h1', {}, 'Upkeep'));
  if (time.at) return content.append(soft('Backups, capacity, disks and certificates are shown only for the present.'));
  const troubles = make('div'), operations = make('div'), capacity = make('div'), facts = make('div'), opened = new Set();
  content.append(troubles, operations, make('h2', {}, 'Capacity'), capacity, facts);
  const ofCluster = async () => (await get('/hive/v1/why', { signal })).diagnoses.filter((/** @type {any} */ one) => !one.object.namespace);
  const ofNodes = () => Promise.all([listIfAllowed('', 'nodes', ''), source.isCurrent ? listIfAllowed('metrics.k8s.io', 'nodes', '') : []]);
  await Promise.all([
    keepFresh(troubles, ASK_EVERY, signal, ofCluster, diagnoses => listOf(diagnoses, opened, true)),
    keepFresh(operations, OPERATIONS_EVERY, signal, () => readOperations(signal), tableOf),
    keepFresh(capacity, ASK_EVERY, signal, ofNodes, capacityOf),
    keepFresh(facts, ASK_EVERY, signal, async () => await mayGet(FACTS) && get(FACTS, { signal }), known => known
      ? [make('h2', {}, 'Backups'), backupsOf(known), make('h2', {}, 'Disks'), disksOf(known),
        make('h2', {}, 'Certificates'), certificatesOf(known)]
      : soft('You may not see backups, disks and certificates.')),
  ]);
}
