// The slider spans the timeline, and has its entries as marks. Its scale is logarithmic, so the last minutes have room beside two weeks.
import { time } from './api.js';
import { make } from './dom.js';
import { entriesOf, entryMood, entryText, readTimeline, travel } from './entries.js';
import { age } from './live.js';
import { clock, count, openDialog } from './parts.js';
import { repeat } from './timing.js';

const STEPS = 1000, MINUTE = 60000;
const ASK_EVERY = 5000, ASK_OLDER_EVERY = 5 * MINUTE;
/** The newest entries, and a few of each older part of the slider. */
const NEWEST = 100, PARTS = 8, OF_EACH_PART = 20;
/** Entries within this many pixels share a mark. */
const MARK_WIDTH = 9;

/** @type {(id: string) => any} */
const element = id => document.getElementById(id);
let oldest = Date.now() - 60 * MINUTE;

const scale = () => Math.log1p(Math.max(1000, Date.now() - oldest) / MINUTE);

/** @param {number} date */
const placeOf = date => Math.max(0, 1 - Math.log1p(Math.max(0, Date.now() - date) / MINUTE) / scale());

/** @param {number} place */
const dateAt = place => Math.ceil((Date.now() - Math.expm1((1 - place) * scale()) * MINUTE) / 1000) * 1000;

/** @param {number} date */
const stamp = date => new Date(date).toISOString().replace(/\.\d+Z$/, 'Z');

/** @param {number} date Zero for now. */
function label(date) {
  element('moment-text').value = date ? `${clock(date)}, ${age(stamp(date), Date.now())} ago, read-only` : 'now';
}

function chosen() {
  const step = Number(element('moment').value);
  return step === STEPS ? 0 : Math.min(dateAt(step / STEPS), Date.now() - 1000);
}

/** @param {() => void} changed Called when another moment is to be shown. */
export function takeSlider(changed) {
  const go = (/** @type {string} */ at, /** @type {number} */ date) => {
    Object.assign(time, { at, date });
    label(date);
    element('now').hidden = !at;
    element('time').classList.toggle('past', Boolean(at));
    changed();
  };
  element('moment').addEventListener('input', () => label(chosen()));
  element('moment').addEventListener('change', () => { const date = chosen(); go(date ? stamp(date) : '', date); });
  element('now').addEventListener('click', () => { element('moment').value = STEPS; go('', 0); });
  travel.addEventListener('go', (/** @type {any} */ { detail }) => {
    element('moment').value = placeOf(detail.date) * STEPS;
    go(detail.at, detail.date);
  });
}

/**
 * @param {string} namespace
 * @param {AbortSignal} signal
 */
export function followMarks(namespace, signal) {
  /** @type {any[]} */
  let older = [];
  let olderAt = 0;
  return repeat(ASK_EVERY, signal, async () => {
    const { entries, next, oldestTime, exactTime } = await readTimeline({ namespace, limit: NEWEST });
    oldest = Date.parse(oldestTime ?? exactTime) || oldest;
    const edge = next && entries.length > 0 ? Date.parse(entries.at(-1).time) : 0;
    if (edge && Date.now() - olderAt > ASK_OLDER_EVERY) [older, olderAt] = [await readOlder(namespace, edge), Date.now()];
    if (signal.aborted) return;
    element('oldest').textContent = clock(oldest, false);
    if (time.at && document.activeElement !== element('moment')) element('moment').value = placeOf(time.date) * STEPS;
    drawMarks([...entries, ...older.filter(entry => Date.parse(entry.time) < edge)]);
  }, problem => element('marks').replaceChildren(make('small', {}, `The timeline is unknown: ${problem.message}`)));
}

/** @type {(namespace: string, edge: number) => Promise<any[]>} */
async function readOlder(namespace, edge) {
  const border = (/** @type {number} */ part) => stamp(dateAt(placeOf(edge) * (1 - part / PARTS)));
  const parts = await Promise.all(Array.from({ length: PARTS },
    (_, part) => readTimeline({ namespace, until: border(part), since: border(part + 1), limit: OF_EACH_PART })));
  return [...new Map(parts.flatMap(part => part.entries).map(entry => [JSON.stringify(entry), entry])).values()];
}

/** @param {any[]} entries */
function drawMarks(entries) {
  const marks = element('marks'), slots = Math.max(1, Math.floor(marks.clientWidth / MARK_WIDTH));
  if (marks.contains(document.activeElement)) return;
  /** @type {Map<number, any[]>} */
  const bySlot = new Map();
  for (const entry of entries) {
    const slot = Math.round(placeOf(Date.parse(entry.time)) * slots);
    bySlot.set(slot, [...bySlot.get(slot) ?? [], entry]);
  }
  marks.replaceChildren(...[...bySlot].map(([slot, here]) => {
    const title = here.length === 1 ? entryText(here[0]) : `${entryText(here[0])}, and ${count(here.length - 1, 'other')}`;
    const mark = make('button', { type: 'button', title, ariaLabel: title });
    mark.className = ['bad', 'wait'].find(mood => here.some(entry => entryMood(entry) === mood)) ?? 'change';
    mark.style.left = `${100 * slot / slots}%`;
    mark.addEventListener('click', () => {
      mark.blur();
      openDialog(`Around ${clock(here[0].time, false)}`, entriesOf(here));
    });
    return mark;
  }));
}
