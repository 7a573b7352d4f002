// The queens' verdict on workloads, so that a page calls a workload ready exactly when `--wait` does.
import { get, queryOf, source, time } from './api.js';
import { healthOf } from './health.js';
import { repeat } from './timing.js';

const ASK_EVERY = 2000;
/** @type {Record<string, string>} */
const MOODS = { Done: 'good', Underway: 'wait', Hindered: 'bad', Failed: 'bad' };
const WORKLOADS = ['apps/v1/Deployment', 'apps/v1/StatefulSet', 'apps/v1/DaemonSet', 'apps/v1/ReplicaSet', 'batch/v1/Job'];

/** @param {{ kind: string, namespace?: string, name: string }} name */
const keyOf = ({ kind, namespace, name }) => `${kind}/${namespace}/${name}`;

/** @param {any} state */
function moodOf({ target, stage, pods }) {
  const isScaledToZero = stage === 'Done' && target.kind !== 'Job' && pods.length === 0;
  return isScaledToZero ? '' : MOODS[stage] ?? '';
}

export class Verdicts {
  /** @type {Map<string, import('./health.js').Health>} */
  #byObject = new Map();

  /**
   * Follows all workloads of a namespace.
   * @type {(namespace: string, signal: AbortSignal, changed: () => void) => Promise<void>}
   */
  followAll(namespace, signal, changed) {
    return this.#follow({ namespace }, signal, changed);
  }

  /**
   * Follows one object, if it is a workload.
   * @type {(value: any, signal: AbortSignal, changed: () => void) => Promise<void>}
   */
  async followOne({ apiVersion, kind, metadata }, signal, changed) {
    const type = `${apiVersion}/${kind}`;
    if (!WORKLOADS.includes(type)) return;
    await this.#follow({ namespace: metadata.namespace, object: `${type}/${metadata.name}` }, signal, changed);
  }

  /**
   * Returns the verdict. Without one, it returns what the object's own status tells.
   * @type {(kind: string, value: any) => import('./health.js').Health}
   */
  healthOf(kind, value) {
    const verdict = value.metadata.deletionTimestamp ? undefined : this.#byObject.get(keyOf({ ...value.metadata, kind }));
    return verdict ?? healthOf(kind, value);
  }

  /** @type {(question: Record<string, string>, signal: AbortSignal, changed: () => void) => Promise<void>} */
  async #follow(question, signal, changed) {
    if (time.at || !source.isCurrent) return;
    const take = (/** @type {any[]} */ states) => {
      const known = JSON.stringify([...this.#byObject]);
      this.#byObject = new Map(states.map(state => [keyOf(state.target), { mood: moodOf(state), text: state.text }]));
      if (JSON.stringify([...this.#byObject]) !== known) changed();
    };
    const ask = async () => take((await get(`/hive/v1/rollouts?${queryOf(question)}`, { signal })).items);
    await repeat(ASK_EVERY, signal, ask, () => take([]));
  }
}
