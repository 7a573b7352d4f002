// The entries of the timeline.
import { get, queryOf } from './api.js';
import { make } from './dom.js';
import { clock, linkOf, userText } from './parts.js';
import { difference, undoButton } from './undo.js';

/** Asks the frame to show the cluster at a moment. */
export const travel = new EventTarget();

/** @type {Record<string, [string, string]>} The words and the colour class of each type. */
const TYPES = {
  created: ['created', 'change'], changed: ['changed', 'change'], deleted: ['deleted', 'wait'], crashed: ['crashed', 'bad'],
  nodeLost: ['lost', 'bad'], nodeBack: ['is back', 'change'], elected: ['Election', 'wait'], noMajority: ['No majority', 'bad'],
  gap: ['Gap', 'wait'],
};

/** @param {any} entry */
export const entryMood = entry => TYPES[entry.type]?.[1] ?? 'change';

/** @param {any} entry */
export const entryText = ({ time, type, object }) =>
  `${clock(time)} ${object ? `${object.kind} ${object.name} ` : ''}${TYPES[type]?.[0] ?? type}`;

/** @param {Record<string, string | number>} query */
export const readTimeline = query => get(`/hive/v1/timeline?${queryOf(query)}`);

/** @param {any} entry */
export function entryOf(entry, undoTitle = 'Undo') {
  const { revision, time, type, object, user, program, summary, changes = [], lines = [], undo } = entry;
  const visit = () => travel.dispatchEvent(new CustomEvent('go', { detail: { at: String(revision), date: Date.parse(time) } }));
  const author = [user && `by ${userText(user)}`, program && `with ${program}`].filter(Boolean).join(' ');
  return make('article', { className: `entry ${type}` },
    make('button', { type: 'button', className: 'when', title: 'Show the cluster at this moment', onclick: visit }, clock(time)),
    make('i', { className: `dot ${entryMood(entry)}` }),
    make('div', { className: 'what' },
      make('div', { className: 'head' },
        make('span', {}, object && [linkOf(object), ' '], make('strong', {}, TYPES[type]?.[0] ?? type), ' ',
          make('span', { className: 'soft' }, author)),
        undo && undoButton(undo, type === 'deleted' ? 'Bring back' : undoTitle)),
      Boolean(summary) && changes.length === 0 && summary !== type && make('div', {}, summary),
      changes.length > 0 && difference(changes),
      lines.length > 0 && make('pre', {}, lines.join('\n'))));
}
