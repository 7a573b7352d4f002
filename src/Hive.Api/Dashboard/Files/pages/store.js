// The members of the store, and its keys.
import { get, mayGet, time } from '../api.js';
import { bytes } from '../charts.js';
import { make } from '../dom.js';
import { alertOf, soft } from '../parts.js';
import { cluster, onVerdict, queenCards } from '../queens.js';

export async function store(content, words, signal) {
  const prefix = make('input', { type: 'search', value: '/registry/', ariaLabel: 'Keys that begin with' });
  const figures = soft(), keys = make('div', { className: 'keys' });
  content.append(make('h1', {}, 'Store'), figures, queenCards(signal), make('h2', {}, 'Keys'));
  onVerdict(signal, () => {
    const { revision, term, store: space } = cluster.report;
    const used = space?.quota ? `, ${bytes(space.used)} of ${bytes(space.quota)} used` : '';
    figures.textContent = `${cluster.text} ${revision ? `Revision ${revision}, term ${term}${used}.` : ''}`;
  });
  if (time.at) return content.append(soft('The store is shown as it is now, and its keys only in the present.'));
  if (!await mayGet('/hive/v1/keys')) return content.append(soft('You may not see the keys of the store.'));
  const search = () => get(`/hive/v1/keys?prefix=${encodeURIComponent(prefix.value)}`)
    .then(found => keys.replaceChildren(...draw(found)), problem => keys.replaceChildren(alertOf(problem)));
  prefix.addEventListener('change', search);
  content.append(make('div', { className: 'row' }, prefix), keys);
  await search();
}

function draw({ keys, more }) {
  const rows = keys.map(({ key, revision, value }) => make('details', {},
    make('summary', {}, key, make('span', { className: 'soft' }, ` · revision ${revision}`)), make('pre', {}, value)));
  return [...rows, more ? soft('There are more: type more of the key.') : '', keys.length ? '' : soft('No key begins like that.')];
}
