// The standby of a claim or a volume, with the age of its copy.
import { ApiError, get } from '../api.js';
import { pairs } from '../parts.js';

const REFRESH_MILLISECONDS = 5000;

/**
 * Returns null if the user may not read the path, or if its node does not answer.
 * @type {(path: string, signal: AbortSignal) => Promise<any>}
 */
const find = (path, signal) => get(path, { signal }).catch(failure => {
  if (failure instanceof ApiError || signal.aborted) return null;
  throw failure;
});

/** @type {(name: string, signal: AbortSignal) => Promise<any[][]>} */
async function factsOf(name, signal) {
  const volume = await find(`/api/v1/persistentvolumes/${encodeURIComponent(name)}`, signal);
  const written = volume?.metadata.annotations?.['hive.io/standby'];
  if (!written) return [];
  const { primary, standby, hasCopy, problem } = JSON.parse(written);
  const folder = encodeURIComponent(volume.spec.csi.volumeHandle);
  const told = await find(`/hive/v1/nodes/${encodeURIComponent(primary)}/volumes/${folder}/replica`, signal);
  const seconds = told?.replica?.lagSeconds;
  const age = seconds === undefined ? 'unknown' : `${seconds} s`;
  return [
    ['Primary', primary],
    ['Standby', standby ?? 'none'],
    ['Age of its copy', hasCopy ? `${age}; a failover loses later writes` : 'no copy yet', problem || !hasCopy ? 'wait' : 'good'],
  ];
}

/**
 * Shows nothing for other objects.
 * @type {(place: HTMLElement, kind: string, value: any, signal: AbortSignal) => Promise<void>}
 */
export async function showStandby(place, kind, value, signal) {
  const claimed = kind === 'PersistentVolumeClaim' && value.spec?.volumeName;
  const name = kind === 'PersistentVolume' ? value.metadata.name : claimed;
  if (!name || signal.aborted || value.spec.storageClassName === 'local') return;
  const facts = await factsOf(name, signal);
  place.replaceChildren(...facts.length > 0 ? [pairs(facts)] : []);
  if (facts.length > 0) setTimeout(() => showStandby(place, kind, value, signal), REFRESH_MILLISECONDS);
}
