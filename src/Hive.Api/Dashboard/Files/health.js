// The health of objects, as a colour class and a few words.
import { mood } from './dom.js';

/** @typedef {{ mood: string, text: string }} Health */

export const WORST_FIRST = ['bad', 'wait', 'good', ''];

/** @param {string[]} moods */
export const worst = moods => WORST_FIRST.find(one => moods.includes(one)) ?? '';

/** @type {(ready: number, wanted: number) => string} */
const share = (ready, wanted) => wanted === 0 ? '' : ready >= wanted ? 'good' : ready === 0 ? 'bad' : 'wait';

/**
 * The colour of a row of any table, by the usual names of the columns. Empty if the row does not tell.
 * @param {Record<string, any>} row
 */
export function rowMood(row) {
  const [ready, wanted] = typeof row.Ready === 'number' ? [row.Ready, row.Desired] : String(row.Ready).split('/').map(Number);
  const status = typeof row.Status === 'string' ? mood(row.Status) : '';
  if (!Number.isInteger(wanted)) return status || (row.Ready === 'True' ? 'good' : row.Ready === 'False' ? 'bad' : '');
  if (row.Status === undefined) return row['Up-to-date'] < wanted && ready > 0 ? 'wait' : share(ready, wanted);
  return row.Status === 'Running' && ready < wanted ? 'wait' : status || 'wait';
}

/** @type {(value: any, type: string) => any} */
const condition = (value, type) => value.status?.conditions?.find((/** @type {any} */ one) => one.type === type);

/**
 * The counts of a workload, for a page that has no verdict of the queens: one of the past, or of a user who may not list pods.
 * @type {(ready: number | undefined, wanted: number) => Health}
 */
const replicas = (ready, wanted) => ({ mood: share(ready ?? 0, wanted), text: `${ready ?? 0} of ${wanted} ready` });

/** @type {(pod: any) => Health} */
function podHealth({ metadata, status = {} }) {
  if (metadata.deletionTimestamp) return { mood: 'wait', text: 'Terminating' };
  const reasons = [...status.initContainerStatuses ?? [], ...status.containerStatuses ?? []]
    .map(({ state = {} }) => state.waiting?.reason ?? (state.terminated?.exitCode ? state.terminated.reason ?? 'Error' : ''));
  const reason = reasons.find(one => mood(one) === 'bad') ?? status.reason;
  if (reason) return { mood: 'bad', text: reason };
  const isUnready = status.phase === 'Running' && condition({ status }, 'Ready')?.status !== 'True';
  return isUnready ? { mood: 'wait', text: 'Running, not ready' } : { mood: mood(status.phase), text: status.phase };
}

/**
 * @param {string} kind
 * @param {any} value
 * @returns {Health} The text is empty if the object does not tell.
 */
export function healthOf(kind, value) {
  const { spec = {}, status = {} } = value;
  if (kind === 'Pod') return podHealth(value);
  if (value.metadata.deletionTimestamp) return { mood: 'wait', text: 'Terminating' };
  switch (kind) {
    case 'Deployment': case 'StatefulSet': case 'ReplicaSet': case 'ReplicationController':
      return replicas(status.readyReplicas, spec.replicas ?? 1);
    case 'DaemonSet':
      return replicas(status.numberReady, status.desiredNumberScheduled ?? 0);
    case 'Job':
      if (condition(value, 'Failed')?.status === 'True') return { mood: 'bad', text: `Failed: ${condition(value, 'Failed').reason}` };
      if (condition(value, 'Complete')?.status === 'True') return { mood: 'good', text: 'Complete' };
      return { mood: status.failed ? 'wait' : '', text: `${status.active ?? 0} active, ${status.failed ?? 0} failed` };
    case 'CronJob':
      return spec.suspend ? { mood: 'wait', text: 'Suspended' } : { mood: '', text: spec.schedule };
    case 'Node':
      if (condition(value, 'Ready')?.status !== 'True') return { mood: 'bad', text: 'NotReady' };
      return spec.unschedulable ? { mood: 'wait', text: 'Ready, cordoned' } : { mood: 'good', text: 'Ready' };
    default: {
      if (typeof status.phase === 'string') return { mood: mood(status.phase), text: status.phase };
      const ready = condition(value, 'Ready');
      if (!ready) return { mood: '', text: '' };
      return ready.status === 'True' ? { mood: 'good', text: 'Ready' } : { mood: 'bad', text: ready.reason || 'Not ready' };
    }
  }
}

/**
 * Some conditions are good when true, and others when false. Unknown ones get no colour.
 * @param {{ type: string, status: string }} condition
 */
export function conditionMood({ type, status }) {
  if (/Fail|Pressure|Unavailable|Degraded|Stalled/.test(type)) return status === 'False' ? 'good' : 'bad';
  if (/Ready|Available|Progressing|Scheduled|Initialized|Established|Complete/.test(type)) return status === 'True' ? 'good' : 'bad';
  return '';
}
