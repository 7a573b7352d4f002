// What happened in the cluster, in a namespace or to one object.
import { make } from '../dom.js';
import { entriesOf, readTimeline } from '../entries.js';
import { button, clock, keepFresh, soft } from '../parts.js';

const ASK_EVERY = 3000, PAGE = 50;

/** @type {(content: HTMLElement, words: string[], signal: AbortSignal, namespace: string) => Promise<void>} */
export async function timeline(content, words, signal, namespace) {
  const until = make('input', { type: 'datetime-local', ariaLabel: 'Until' }), place = make('div');
  content.append(make('h1', {}, 'Timeline'), make('label', { className: 'row soft' }, 'Until', until), place);
  let reading = new AbortController();
  const read = () => {
    reading.abort();
    reading = new AbortController();
    place.replaceChildren();
    const moment = until.value && new Date(until.value).toISOString().replace('.000Z', 'Z');
    return showEntries(place, { namespace, until: moment }, AbortSignal.any([signal, reading.signal]));
  };
  until.addEventListener('change', read);
  await read();
}

/**
 * The newest entries follow the cluster until the reader asks for older ones.
 * @param {HTMLElement} content
 * @param {Record<string, string>} query
 * @param {AbortSignal} signal
 */
export function showEntries(content, query, signal, undoTitle = 'Undo') {
  const place = make('div', { className: 'entries' }), following = new AbortController();
  content.append(place);
  /** @type {(page: any) => any[]} */
  const draw = ({ entries, next, oldestTime, note }) => {
    const older = button('Older entries', async () => {
      following.abort();
      older.replaceWith(...draw(await readTimeline({ ...query, before: next, limit: PAGE })));
    });
    return [note ? make('p', { className: 'wait' }, note) : '', ...entriesOf(entries, undoTitle),
      next ? older : soft(`Nothing ${entries.length ? 'earlier ' : ''}is recorded${oldestTime ? ` since ${clock(oldestTime)}` : ''}.`)];
  };
  const read = async () => {
    const { entries, next, oldestTime, note } = await readTimeline({ ...query, limit: PAGE });
    return { entries, next, oldestTime, note };
  };
  return keepFresh(place, ASK_EVERY, AbortSignal.any([signal, following.signal]), read, draw);
}
