// Tail keeps the most recent rows of a live feed, newest first. Pass setVisibleRange and row to a
// Grid. While the user is scrolled down, new rows are held back so that the visible rows don't
// move.

export class Tail<Row> {
  rows = $state.raw<Row[]>([]); // the displayed rows, which match the filter
  waiting = $state(0); // number of new matching rows that are not displayed yet
  total = $state(0); // number of retained rows, matching or not

  #all: Row[] = []; // oldest first
  #atTop = true;
  #most: number;
  #fits: (row: Row) => boolean;

  // Beyond capacity, the oldest rows are dropped. matches selects the rows to display; call refresh
  // when its criteria change.
  constructor(most: number, fits: (row: Row) => boolean) {
    this.#most = most;
    this.#fits = fits;
  }

  row = (i: number): Row | undefined => this.rows[i];

  need = (from: number) => {
    this.#atTop = from === 0;
    if (this.#atTop && this.waiting > 0) this.refresh();
  };

  add(list: Row[]) {
    const fresh = list.filter(this.#fits);
    this.#all.push(...list);
    const gone = this.#all.splice(0, Math.max(0, this.#all.length - this.#most));
    this.total = this.#all.length;
    if (!this.#atTop) this.waiting += fresh.length;
    else if (fresh.length + gone.length > 0) {
      const rows = [...fresh.reverse(), ...this.rows];
      this.rows = rows.slice(0, rows.length - gone.filter(this.#fits).length);
    }
  }

  refresh() {
    this.rows = this.#all.filter(this.#fits).reverse();
    this.waiting = 0;
  }

  clear() {
    this.#all = [];
    this.total = 0;
    this.refresh();
  }
}
