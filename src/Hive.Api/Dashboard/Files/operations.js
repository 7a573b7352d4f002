// The long work that the leader carries out. A page only begins, shows and cancels it.
import { get, send, source } from './api.js';
import { make } from './dom.js';
import { alertOf, ask, button, grid, openDialog, soft } from './parts.js';
import { repeat } from './timing.js';

/**
 * @typedef {object} Operation
 * @property {string} id
 * @property {string} title
 * @property {string} creator
 * @property {string} state
 * @property {string} [reason]
 * @property {boolean} canCancel
 * @property {{ kind: string, text: string }[]} lines
 */

const OPERATIONS = '/hive/v1/operations', LOOK_EVERY = 1000, NOT_UPGRADED = 501, DRAIN_SECONDS = 3600;

/** @type {Record<string, string>} */
const MOODS = { Warning: 'wait', Error: 'bad' };

/** @param {Operation} operation */
const hasEnded = ({ state }) => state !== 'Underway' && state !== 'Hindered';

/** @param {Operation} operation */
const cancelButton = ({ id, title }) => button('Cancel it', async () => {
  await send('DELETE', `${OPERATIONS}/${id}`);
  return `The leader cancels "${title}".`;
}, 'danger');

/** @param {Operation} operation */
const progressOf = ({ lines, reason }) => [
  ...lines.map(({ kind, text }) => make('p', { className: MOODS[kind] ?? '' }, text)),
  soft(reason ?? ''),
];

/**
 * Shows the lines of an operation. The dialog closes by itself only when the work is done.
 * @param {Operation} first
 * @returns {Promise<Operation>} The last state that the dialog has shown.
 */
async function follow(first) {
  const progress = make('div'), cancel = cancelButton(first), end = new AbortController();
  const remark = soft('The leader goes on if you close this. The page Upkeep lists its work.');
  const dialog = openDialog(`Operation ${first.id}: ${first.title}`, [progress, remark], [cancel]);
  dialog.addEventListener('close', () => end.abort());
  let last = first;
  await repeat(LOOK_EVERY, end.signal, async () => {
    last = await get(`${OPERATIONS}/${first.id}`);
    progress.replaceChildren(...progressOf(last));
    cancel.hidden = !last.canCancel;
    remark.hidden = hasEnded(last);
    if (last.state === 'Done' && !hasEnded(first)) dialog.close();
    if (hasEnded(last)) end.abort();
  }, problem => progress.replaceChildren(alertOf(problem)));
  return last;
}

/**
 * Asks for consent to the losses that the server names, and lets the leader drain a node.
 * @param {string} node
 * @returns {Promise<string>} The notice for the user.
 */
export async function drain(node) {
  const request = JSON.stringify({ workflow: { kind: 'drain', node, losesPods: true, losesFiles: true, timeoutSeconds: DRAIN_SECONDS } });
  /** @type {{ lines: string[] }} */
  const preview = await send('POST', `${OPERATIONS}?dryRun=All`, request).catch(problem => {
    throw problem.code === NOT_UPGRADED ? new Error(`Until all queens are upgraded, use: hive node drain ${node}`) : problem;
  });
  const told = preview.lines.map((line, index) => make('p', { className: index > 0 ? 'wait' : '' }, line));
  if (!await ask(`Drain ${node}?`, told, 'Drain it', 'danger')) return '';

  const last = await follow(await send('POST', OPERATIONS, request));
  if (!hasEnded(last)) return `The leader goes on draining ${node}.`;
  if (last.state !== 'Done') return `${node} is not drained.`;
  const warnings = last.lines.filter(line => line.kind === 'Warning').map(line => ` Note: ${line.text}.`);
  return `${node} is drained.${warnings.join('')}`;
}

/**
 * Returns the operations that the caller may see. A queen of an earlier release, or a role that only reads, has none.
 * @param {AbortSignal} signal
 * @returns {Promise<Operation[] | null>} Null while the queen has no leader.
 */
export async function readOperations(signal) {
  if (!source.isCurrent) return null;
  return get(OPERATIONS, { signal }).then(list => list.items, problem => [403, 404].includes(problem.code) ? [] : Promise.reject(problem));
}

/** @param {Operation[] | null} operations */
export function tableOf(operations) {
  if (!operations) return soft('Operations rest while the queens have no leader.');
  if (operations.length === 0) return [];
  /** @param {Operation} one */
  const cellsOf = one => [
    one.title, one.state, one.creator, one.reason ?? '',
    button('Show', async () => { await follow(one); }),
    one.canCancel ? cancelButton(one) : '',
  ];
  return [make('h2', {}, 'Operations'), grid(['Work', 'State', 'User', 'Waits for', '', ''], operations.map(cellsOf))];
}
