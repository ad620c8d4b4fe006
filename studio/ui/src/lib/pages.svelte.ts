// The rows of a long list, loaded a page at a time as they scroll into view. Pass setVisibleRange
// and row to a Grid.

import { untrack } from "svelte";

import { isAborted } from "./api";

const SIZE = 64; // rows per page
const KEPT = 32; // pages farthest from the visible range are evicted first

// PageLoader returns size rows from index start on, and the total number of rows.
export type Read<Row> = (start: number, size: number, signal: AbortSignal) => Promise<{ rows: Row[]; total: number }>;

export class Pages<Row> {
  count = $state(0);
  known = $state(false); // true once count is known
  failure = $state<unknown>(null);

  #pages = $state.raw(new Map<number, Row[]>());
  #reading = new Map<number, AbortController>();
  #sight = { first: 0, last: 0 }; // page numbers
  #read: Read<Row>;

  constructor(read: Read<Row>) {
    this.#read = read;
  }

  row = (i: number): Row | undefined => this.#pages.get(Math.floor(i / SIZE))?.[i % SIZE];

  // setVisibleRange loads the rows from ≤ i < to unless they are cached, and aborts the requests
  // for other pages.
  need = (from: number, to: number) =>
    untrack(() => {
      this.#sight = { first: Math.floor(from / SIZE), last: Math.floor(Math.max(from, to - 1) / SIZE) };
      for (const [page, stop] of this.#reading) {
        if (!this.#sees(page)) this.#giveUp(page, stop);
      }
      this.#readSight((page) => !this.#pages.has(page) && !this.#reading.has(page));
    });

  // refresh reloads the visible pages. The old rows stay until the new ones arrive.
  refresh = () =>
    untrack(() => {
      this.close();
      this.#pages = new Map([...this.#pages].filter(([page]) => this.#sees(page)));
      this.#readSight(() => true);
    });

  // close aborts all pending requests.
  close() {
    for (const [page, stop] of this.#reading) this.#giveUp(page, stop);
  }

  #sees = (page: number) => page >= this.#sight.first && page <= this.#sight.last;

  #giveUp(page: number, stop: AbortController) {
    stop.abort();
    this.#reading.delete(page);
  }

  #readSight(wanted: (page: number) => boolean) {
    for (let page = this.#sight.first; page <= this.#sight.last; page++) if (wanted(page)) void this.#load(page);
  }

  async #load(page: number) {
    const stop = new AbortController();
    this.#reading.set(page, stop);
    try {
      const { rows, total } = await this.#read(page * SIZE, SIZE, stop.signal);
      if (stop.signal.aborted) return;
      this.#keep(page, rows);
      this.count = total;
      this.known = true;
      this.failure = null;
    } catch (e) {
      if (!isAborted(e)) this.failure = e;
    }
    if (this.#reading.get(page) === stop) this.#reading.delete(page);
  }

  #keep(page: number, rows: Row[]) {
    const pages = new Map(this.#pages).set(page, rows);
    const far = [...pages.keys()].sort((a, b) => Math.abs(b - this.#sight.first) - Math.abs(a - this.#sight.first));
    for (const old of far.slice(0, Math.max(0, pages.size - KEPT))) pages.delete(old);
    this.#pages = pages;
  }
}
