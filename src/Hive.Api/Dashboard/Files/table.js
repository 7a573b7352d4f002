// A live table of one resource. Only the rows that can be seen are in the document, so that 10,000 pods are no slower than ten.
import { listPath, source, time } from './api.js';
import { make, mood } from './dom.js';
import { rowMood } from './health.js';
import { LiveRows, age, nameCells } from './live.js';
import { throttled } from './timing.js';
import { Troubles } from './troubles.js';

const ROW = 32;
const MARGIN = 12;
const AGES_EVERY = 10000;
const SORT_EVERY = 100;
/** The indexes of the columns that the diagnoses fill. */
const TROUBLE = -1, FAILED_CALLS = -2;

const isEmpty = value => value === null || value === undefined || value === '' || value === '<none>' || value === '<unknown>';
const nameOf = row => `${row.object.metadata.namespace ?? ''}/${row.object.metadata.name}`;

export class ResourceTable {
  #live;
  #troubles = new Troubles();
  #columns = [];
  #shown = [];
  #sort = { column: undefined, down: false };
  #filter = '';
  #chosen = -1;
  #drawing = false;

  /** @param open called with the metadata of a row; answers with the address of its page */
  constructor(resource, namespace, signal, open, selection = {}) {
    Object.assign(this, { resource, namespace, signal, open });
    this.hasSpace = resource.namespaced && !namespace;
    this.#live = new LiveRows(listPath(resource, namespace), signal, throttled(SORT_EVERY, signal, () => this.#change()),
      resource.verbs.includes('watch'), selection);
    this.head = make('thead');
    this.body = make('tbody', { className: 'loading' });
    this.count = make('span', { className: 'soft' });
    this.frame = make('div', { className: 'table', tabIndex: 0 }, make('table', {}, this.head, this.body));
    this.frame.addEventListener('scroll', () => this.#draw(), { passive: true });
    this.frame.addEventListener('keydown', event => this.#key(event));
    this.search = make('input', { type: 'search', placeholder: 'Filter ( / )', ariaLabel: 'Filter rows' });
    this.search.addEventListener('input', () => { this.#filter = this.search.value.toLowerCase(); this.#change(); });
    this.element = make('div', {}, make('div', { className: 'row' }, this.search, this.count), this.frame);
  }

  /** Shows the list and follows it until the page is left. */
  async run() {
    const ages = setInterval(() => time.at || this.#draw(), AGES_EVERY);
    this.signal.addEventListener('abort', () => clearInterval(ages));
    this.#troubles.follow(this.resource.namespaced ? this.namespace : '', this.signal, () => this.#change());
    await this.#live.run();
  }

  #change() {
    const all = [...this.#live.rows.values()];
    this.#chooseColumns(all);
    const rows = all.filter(row => !this.#filter
      || `${row.object.metadata.namespace ?? ''} ${row.cells.join(' ')}`.toLowerCase().includes(this.#filter));
    rows.sort(this.#order());
    this.#shown = rows;
    this.count.textContent = rows.length === all.length ? `${rows.length}` : `${rows.length} of ${all.length}`;
    this.#draw();
  }

  #order() {
    const { column, down } = this.#sort, sign = down ? -1 : 1;
    if (!column) return (a, b) => (nameOf(a) < nameOf(b) ? -sign : sign);
    if (column.name === 'Age') return (a, b) =>
      sign * (b.object.metadata.creationTimestamp ?? '').localeCompare(a.object.metadata.creationTimestamp ?? '');
    const collator = new Intl.Collator(undefined, { numeric: true });
    return (a, b) => sign * collator.compare(this.#cell(a, column.index), this.#cell(b, column.index));
  }

  #nameOf({ object: { metadata: { namespace, name } } }) {
    return { group: this.resource.group, resource: this.resource.name, namespace, name };
  }

  #cell(row, index) {
    if (index === FAILED_CALLS) return this.#troubles.failedCallsOf(this.#nameOf(row));
    return index === TROUBLE ? this.#troubles.of(this.#nameOf(row))?.cause ?? '' : row.cells[index];
  }

  /** Columns in which no row says anything are left out, beyond those that every list has. */
  #chooseColumns(rows) {
    const columns = this.#live.columns.map((column, index) => ({ ...column, index })).filter(({ priority, index }) => !priority
      || rows.some(row => !isEmpty(row.cells[index])));
    const diagnosed = [
      { name: 'Failed calls', index: FAILED_CALLS, description: 'Of the routes that keep failing, since they began to' },
      { name: 'Trouble', index: TROUBLE },
    ].filter(({ index }) => rows.some(row => this.#cell(row, index)));
    // They follow the state, which would otherwise be out of sight on a phone.
    const state = columns.slice(0, 3).findLastIndex(({ name }) => name === 'Ready' || name === 'Status');
    columns.splice(Math.max(state, 0) + 1, 0, ...diagnosed);
    if (columns.map(column => column.name).join() === this.#columns.map(column => column.name).join()) return;
    this.#columns = columns;
    const cells = columns.map(column => {
      const button = make('button', { type: 'button', title: column.description ?? '' }, column.name);
      button.addEventListener('click', () => {
        this.#sort = { column, down: this.#sort.column?.name === column.name && !this.#sort.down };
        for (const other of this.head.querySelectorAll('th')) other.removeAttribute('aria-sort');
        button.parentElement.setAttribute('aria-sort', this.#sort.down ? 'descending' : 'ascending');
        this.#change();
      });
      return make('th', { scope: 'col' }, button);
    });
    this.head.replaceChildren(make('tr', {}, this.hasSpace && make('th', { scope: 'col', className: 'space' }, 'Namespace'), cells));
  }

  #draw() {
    if (this.#drawing) return;
    if (this.#shown.length === 0 && !this.#live.isComplete) return;
    this.#drawing = true;
    requestAnimationFrame(() => {
      this.#drawing = false;
      const first = Math.max(0, Math.floor(this.frame.scrollTop / ROW) - MARGIN);
      const last = Math.min(this.#shown.length, first + Math.ceil((this.frame.clientHeight || 900) / ROW) + 2 * MARGIN);
      const gap = rows => rows > 0 && this.#gap(rows * ROW);
      const rows = this.#shown.slice(first, last).map((row, index) => this.#row(row, first + index));
      this.body.replaceChildren(...[gap(first), ...rows, gap(this.#shown.length - last)].filter(Boolean));
      if (this.#shown.length === 0) this.body.append(make('tr', {}, make('td', { className: 'soft', colSpan: 99 }, this.#nothing())));
    });
  }

  #nothing() {
    if (this.#live.rows.size > 0) return 'No row matches the filter.';
    return source.isCurrent || time.at ? 'There are none.' : 'The last known state has none.';
  }

  #gap(height) {
    const cell = make('td', { colSpan: 99 });
    cell.style.height = `${height}px`;
    return make('tr', { className: 'gap', ariaHidden: 'true' }, cell);
  }

  #row(row, number) {
    const metadata = row.object.metadata, health = this.#troubles.moodOf(this.#nameOf(row), rowMood(nameCells(this.#live.columns, row)));
    const cells = this.#columns.map(({ name, index }, place) => {
      // The server's text is as old as the row.
      const value = name === 'Age' && metadata.creationTimestamp ? age(metadata.creationTimestamp) : this.#cell(row, index);
      const text = value === null || value === undefined ? '' : String(value);
      if (place === 0) {
        return make('td', { title: text }, health !== '' && make('i', { className: `dot ${health}` }),
          this.hasSpace && make('span', { className: 'narrow soft' }, `${metadata.namespace}/`),
          make('a', { href: this.open(metadata) }, text));
      }
      if (index === TROUBLE) return make('td', { className: `trouble ${health}`, title: text }, text);
      return make('td', { className: name === 'Ready' || name === 'Status' ? health : name === 'Type' ? mood(text) : '', title: text },
        text);
    });
    return make('tr', { className: number === this.#chosen ? 'chosen' : '' }, this.hasSpace
      && make('td', { className: 'space' }, metadata.namespace ?? ''), cells);
  }

  #key(event) {
    const step = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1, PageDown: 15, PageUp: -15, Home: -Infinity, End: Infinity }[event.key];
    if (step) {
      this.#chosen = Math.min(this.#shown.length - 1, Math.max(0, this.#chosen + step));
      const top = this.#chosen * ROW;
      if (top < this.frame.scrollTop
        || top > this.frame.scrollTop + this.frame.clientHeight - 3 * ROW) this.frame.scrollTop = top - 3 * ROW;
      this.#draw();
    } else if (event.key === 'Enter' && this.#shown[this.#chosen] && event.target === this.frame) {
      location.hash = this.open(this.#shown[this.#chosen].object.metadata);
    } else return;
    event.preventDefault();
  }
}
