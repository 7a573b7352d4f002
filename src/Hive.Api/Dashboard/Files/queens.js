// Asks for the verdict on the queens, and shows it in the banner of every page.
import { get, source } from './api.js';
import { make, mood } from './dom.js';
import { age } from './live.js';
import { clock, soft } from './parts.js';
import { pause } from './timing.js';

const ASK_EVERY = 2000;
/** The queen itself waits up to three seconds for the others. */
const PATIENCE = 12000;
/** @type {Record<string, string>} */
const MOODS = { healthy: 'good', degraded: 'wait' };

/** @type {{ mood: string, text: string, isOld: boolean, report: any }} */
export const cluster = { mood: '', text: '', isOld: false, report: {} };
const changes = new EventTarget();
let confirmedAt = 0;

/**
 * Calls back now, and after each answer.
 * @param {AbortSignal} signal
 * @param {() => void} listener
 */
export function onVerdict(signal, listener) {
  changes.addEventListener('change', listener, { signal });
  listener();
}

/** Throws only if the login has ended. */
export async function askQueens() {
  let advice = '';
  try {
    const report = await get('/hive/v1/verdict', { signal: AbortSignal.timeout(PATIENCE) });
    const { level, text } = report.verdict;
    source.isCurrent = report.isCurrent && level !== 'down';
    Object.assign(cluster, { report, text, mood: MOODS[level] ?? 'bad', isOld: !source.isCurrent });
    if (cluster.isOld && level !== 'down') Object.assign(cluster, { mood: 'bad', text: `This queen does not advance. ${text}` });
    confirmedAt = cluster.isOld ? Math.max(confirmedAt, Date.parse(report.lastChange) || 0) : Date.now();
    const silent = (report.queens ?? []).filter((/** @type {any} */ queen) => !queen.answers).map((/** @type {any} */ queen) => queen.name);
    if (silent.length) advice = `Not answering: ${silent.join(', ')}.`;
    if (cluster.isOld && level !== 'down') advice += ' "hive ui" prints a link to a queen that works.';
  } catch (/** @type {any} */ problem) {
    if (problem.code === 401) throw problem;
    const text = problem.code > 99 ? `The state of the queens is unknown: ${problem.message}` : 'This queen does not answer.';
    Object.assign(cluster, { mood: 'bad', text, isOld: true, report: {} });
    advice = '"hive ui" prints a link to a queen that does.';
  }
  showBanner(advice);
  changes.dispatchEvent(new Event('change'));
}

/**
 * @param {AbortSignal} signal
 * @param {(problem: any) => void} loggedOut
 */
export async function followQueens(signal, loggedOut) {
  for (await pause(ASK_EVERY, signal); !signal.aborted; await pause(ASK_EVERY, signal)) await askQueens().catch(loggedOut);
}

/** @param {string} advice */
function showBanner(advice) {
  const banner = /** @type {HTMLElement} */ (document.getElementById('banner'));
  const since = confirmedAt ? `of ${clock(confirmedAt)}, ${age(new Date(confirmedAt).toISOString(), Date.now())} ago`
    : 'whose age is unknown';
  banner.hidden = cluster.mood === 'good';
  banner.className = cluster.mood;
  banner.replaceChildren(make('strong', {}, cluster.text), ` ${advice} `, cluster.isOld ? `You see the last known state, ${since}.` : '');
  document.body.classList.toggle('old', cluster.isOld);
}

/**
 * A card for each queen, with its answer and its lag.
 * @param {AbortSignal} signal
 */
export function queenCards(signal) {
  const place = make('div', { className: 'cards queens' });
  onVerdict(signal, () => {
    const { queens, verdict } = cluster.report;
    if (!queens) place.replaceChildren(soft(verdict ? 'You may not see the single queens.' : 'Unknown: this queen does not answer.'));
    else place.replaceChildren(...queens.map(card));
  });
  return place;
}

/** @param {any} queen */
function card({ name, state, lag, address, problem, isSelf }) {
  const behind = lag === null || lag === undefined || cluster.isOld ? '' : lag === 0 ? ' · no lag'
    : ` · ${lag} ${lag === 1 ? 'entry' : 'entries'} behind`;
  return make('section', { className: 'card' }, make('h3', {}, name, isSelf && make('small', {}, 'serves this page')),
    make('span', { className: mood(state) }, state), behind, make('div', { className: 'soft small' }, address),
    problem !== '' && make('div', { className: 'bad small' }, problem));
}
