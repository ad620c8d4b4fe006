// TailBuffer keeps the most recent rows of a live feed, newest first. Pass setVisibleRange and row
// to a Grid. While the user is scrolled down, new rows are held back so that the visible rows don't
// move.

export class TailBuffer<Row> {
  rows = $state.raw<Row[]>([]); // the displayed rows, which match the filter
  pendingCount = $state(0); // number of new matching rows that are not displayed yet
  total = $state(0); // number of retained rows, matching or not

  #all: Row[] = []; // oldest first
  #atTop = true;
  #capacity: number;
  #matches: (row: Row) => boolean;

  // Beyond capacity, the oldest rows are dropped. matches selects the rows to display; call refresh
  // when its criteria change.
  constructor(capacity: number, matches: (row: Row) => boolean) {
    this.#capacity = capacity;
    this.#matches = matches;
  }

  row = (i: number): Row | undefined => this.rows[i];

  setVisibleRange = (from: number) => {
    this.#atTop = from === 0;
    if (this.#atTop && this.pendingCount > 0) this.refresh();
  };

  // add takes new rows, oldest first.
  add(newRows: Row[]) {
    const added = newRows.filter(this.#matches);
    this.#all.push(...newRows);
    const evicted = this.#all.splice(0, Math.max(0, this.#all.length - this.#capacity));
    this.total = this.#all.length;
    if (!this.#atTop) this.pendingCount += added.length;
    else if (added.length + evicted.length > 0) {
      const rows = [...added.reverse(), ...this.rows];
      this.rows = rows.slice(0, rows.length - evicted.filter(this.#matches).length);
    }
  }

  // refresh displays all retained rows that match, including any held back.
  refresh() {
    this.rows = this.#all.filter(this.#matches).reverse();
    this.pendingCount = 0;
  }

  clear() {
    this.#all = [];
    this.total = 0;
    this.refresh();
  }
}
