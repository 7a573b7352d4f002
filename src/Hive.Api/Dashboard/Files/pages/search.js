// Finds objects of all kinds by a part of their name or of a label.
import { getTable, listPath, may, resources } from '../api.js';
import { make } from '../dom.js';
import { rowMood } from '../health.js';
import { nameCells } from '../live.js';
import { addressOf, alertOf, count, grid, labelText, soft } from '../parts.js';

const AT_ONCE = 6, OF_EACH_KIND = 20, PAGE = 2000;

/** @type {(content: HTMLElement, words: string[], signal: AbortSignal, namespace: string) => Promise<void>} */
export async function search(content, [text = ''], signal, namespace) {
  const state = soft('Searching ...'), results = make('div'), wanted = text.toLowerCase().split(' ').filter(Boolean);
  content.append(make('h1', {}, `Search for "${text}"`), state, results);
  const kinds = (await resources()).filter((/** @type {any} */ kind) => kind.verbs.includes('watch') && kind.name !== 'events');
  const places = kinds.map(() => results.appendChild(make('div'))), waiting = kinds.entries();
  /** @type {string[]} */
  const hidden = [];
  let found = 0, failed = 0;
  await Promise.all(Array.from({ length: AT_ONCE }, async () => {
    for (const [index, kind] of waiting) {
      if (signal.aborted) return;
      try {
        if (!await may('list', kind, kind.namespaced ? namespace : '')) hidden.push(kind.name);
        else {
          const rows = await matching(kind, namespace, wanted, signal);
          found += rows.length;
          if (rows.length > 0) places[index].append(make('h2', {}, kind.kind), table(kind, rows));
        }
      } catch (/** @type {any} */ problem) {
        failed++;
        places[index].append(alertOf(new Error(`${kind.name} could not be searched: ${problem.message}`)));
      }
    }
  }));
  state.textContent = `${count(found, 'object')} found in ${count(kinds.length - hidden.length - failed, 'kind')}.`;
  if (hidden.length > 0) content.append(soft(`Not searched, because you may not see them: ${hidden.sort().join(', ')}.`));
}

/** @type {(kind: any, namespace: string, wanted: string[], signal: any) => Promise<any[]>} */
async function matching(kind, namespace, wanted, signal) {
  const found = [];
  let next = '', columns = [];
  do {
    const page = await getTable(`${listPath(kind, namespace)}?limit=${PAGE}${next && `&continue=${encodeURIComponent(next)}`}`, signal);
    if (page.columnDefinitions?.length) columns = page.columnDefinitions;
    for (const row of page.rows ?? []) {
      const { name, labels } = row.object.metadata, all = `${kind.kind} ${name} ${labelText(labels)}`.toLowerCase();
      if (wanted.every(word => all.includes(word))) found.push(nameCells(columns, row));
    }
    next = page.metadata.continue ?? '';
  } while (next);
  return found;
}

/** @type {(kind: any, rows: any[]) => HTMLElement} */
const table = (kind, rows) => make('div', { className: 'results' },
  grid(['Name', 'Namespace', 'State'], rows.slice(0, OF_EACH_KIND).map(row => [
    make('a', { href: addressOf({ ...row.metadata, group: kind.group, resource: kind.name }) }, row.metadata.name), row.metadata.namespace,
    make('span', { className: rowMood(row) }, String(row.Status ?? row.Ready ?? '')),
  ])), rows.length > OF_EACH_KIND && soft(`and ${rows.length - OF_EACH_KIND} more; add a word to the search`));
