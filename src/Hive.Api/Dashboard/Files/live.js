// The rows of one resource, as the server makes them for tables. They are read page by page, then followed by a watch.
import { ApiError, getTable, time, watch } from './api.js';

/** So many rows come at once: the first are shown while others are on their way. */
const PAGE = 1000;
const PAUSE = 1000;

const idOf = row => row.object.metadata.uid ?? row.object.metadata.name;

export function nameCells(columns, row) {
  const named = { metadata: row.object.metadata };
  columns.forEach((column, index) => { named[column.name] = row.cells[index]; });
  return named;
}

export class LiveRows {
  rows = new Map();
  columns = [];
  /** False until the whole list has been read. Until then, a missing row says nothing. */
  isComplete = false;

  /** @param changed called after each change, with whether the columns are new */
  constructor(path, signal, changed, canBeWatched = true, selection = {}) {
    this.selection = selection;
    Object.assign(this, { path, signal, changed, canBeWatched });
  }

  /** Reads, and follows until the page is left. */
  async run() {
    while (!this.signal.aborted) {
      let version = await this.#read();
      if (time.at || !this.canBeWatched) return;
      while (version && !this.signal.aborted) {
        const query = new URLSearchParams({ watch: 1, allowWatchBookmarks: true, resourceVersion: version, ...this.selection });
        await watch(`${this.path}?${query}`, this.signal, event => { version = this.#take(event); })
          // The server may have forgotten what came after this version, or the caller may have lost the right. The next read tells.
          // If the queen does not answer, the banner says so.
          .catch(problem => { if (problem instanceof ApiError && [401, 403, 410].includes(problem.code)) version = ''; });
        await new Promise(resolve => setTimeout(resolve, PAUSE));
      }
    }
  }

  async #read() {
    const isFirst = this.rows.size === 0;
    const rows = isFirst ? this.rows : new Map();
    let table, next = '';
    do {
      table = await getTable(`${this.path}?${new URLSearchParams({ limit: PAGE, ...this.selection, ...next && { continue: next } })}`,
        this.signal);
      if (table.columnDefinitions?.length) this.columns = table.columnDefinitions;
      for (const row of table.rows ?? []) rows.set(idOf(row), row);
      next = table.metadata.continue ?? '';
      this.isComplete ||= !next;
      if (isFirst) this.changed(true);
    } while (next && !this.signal.aborted);
    this.rows = rows;
    if (!isFirst) this.changed(true);
    return table.metadata.resourceVersion;
  }

  /** The rows as objects with the names of the columns, and their metadata. */
  named() {
    return [...this.rows.values()].map(row => nameCells(this.columns, row));
  }

  /** @returns the version that the rows have now; empty when the server refuses to go on from there */
  #take({ type, object }) {
    if (type === 'ERROR') return '';
    if (type === 'BOOKMARK') return object.metadata.resourceVersion;
    let version = '';
    for (const row of object.rows ?? []) {
      if (type === 'DELETED') this.rows.delete(idOf(row));
      else this.rows.set(idOf(row), row);
      version = row.object.metadata.resourceVersion;
    }
    this.changed(false);
    return version;
  }
}

/** The time since a moment, in kubectl's words. */
export function age(moment, now = time.date || Date.now()) {
  const seconds = Math.max(0, Math.floor((now - Date.parse(moment)) / 1000));
  const [minutes, hours, days] = [60, 3600, 86400].map(unit => Math.floor(seconds / unit));
  const two = (large, first, small, second) => small ? `${large}${first}${small}${second}` : `${large}${first}`;
  if (seconds < 120) return `${seconds}s`;
  if (minutes < 10) return two(minutes, 'm', seconds % 60, 's');
  if (hours < 3) return `${minutes}m`;
  if (hours < 8) return two(hours, 'h', minutes % 60, 'm');
  if (days < 2) return `${hours}h`;
  if (days < 8) return two(days, 'd', hours % 24, 'h');
  return days < 730 ? `${days}d` : `${Math.floor(days / 365)}y`;
}
