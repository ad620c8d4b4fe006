// The rows of a long list, loaded a page at a time as they scroll into view. Pass setVisibleRange
// and row to a Grid.

import { untrack } from "svelte";

import { isAborted } from "./api";

const PAGE_SIZE = 64; // rows per page
const CACHED_PAGES_MAX = 32; // pages farthest from the visible range are evicted first

// PageLoader returns `size` rows beginning at index `start`, and the total number of rows.
export type PageLoader<Row> = (start: number, size: number, signal: AbortSignal) => Promise<{ rows: Row[]; total: number }>;

export class PagedRows<Row> {
  count = $state(0); // number of rows in the whole list, loaded or not
  loaded = $state(false); // true once count is known
  failure = $state<unknown>(null);

  #pages = $state.raw(new Map<number, Row[]>());
  #pending = new Map<number, AbortController>();
  #visible = { first: 0, last: 0 }; // page numbers
  #loader: PageLoader<Row>;

  constructor(loader: PageLoader<Row>) {
    this.#loader = loader;
  }

  // row returns row i, or undefined if its page is not loaded.
  row = (i: number): Row | undefined => this.#pages.get(Math.floor(i / PAGE_SIZE))?.[i % PAGE_SIZE];

  // setVisibleRange loads the rows in [from, to) unless they are cached, and aborts the requests
  // for other pages.
  setVisibleRange = (from: number, to: number) =>
    untrack(() => {
      this.#visible = { first: Math.floor(from / PAGE_SIZE), last: Math.floor(Math.max(from, to - 1) / PAGE_SIZE) };
      for (const [page, controller] of this.#pending) {
        if (!this.#isVisible(page)) this.#abort(page, controller);
      }
      this.#loadVisible((page) => !this.#pages.has(page) && !this.#pending.has(page));
    });

  // refresh reloads the visible pages. The old rows stay until the new ones arrive.
  refresh = () =>
    untrack(() => {
      this.close();
      this.#pages = new Map([...this.#pages].filter(([page]) => this.#isVisible(page)));
      this.#loadVisible(() => true);
    });

  // close aborts all pending requests. The object remains usable.
  close() {
    for (const [page, controller] of this.#pending) this.#abort(page, controller);
  }

  #isVisible = (page: number) => page >= this.#visible.first && page <= this.#visible.last;

  #abort(page: number, controller: AbortController) {
    controller.abort();
    this.#pending.delete(page);
  }

  #loadVisible(shouldLoad: (page: number) => boolean) {
    for (let page = this.#visible.first; page <= this.#visible.last; page++) if (shouldLoad(page)) void this.#load(page);
  }

  async #load(page: number) {
    const controller = new AbortController();
    this.#pending.set(page, controller);
    try {
      const { rows, total } = await this.#loader(page * PAGE_SIZE, PAGE_SIZE, controller.signal);
      if (controller.signal.aborted) return;
      this.#cache(page, rows);
      this.count = total;
      this.loaded = true;
      this.failure = null;
    } catch (e) {
      if (!isAborted(e)) this.failure = e;
    }
    if (this.#pending.get(page) === controller) this.#pending.delete(page);
  }

  // #cache stores the rows of a page, and evicts the pages that exceed CACHED_PAGES_MAX.
  #cache(page: number, rows: Row[]) {
    const pages = new Map(this.#pages).set(page, rows);
    const byDistance = [...pages.keys()].sort((a, b) => Math.abs(b - this.#visible.first) - Math.abs(a - this.#visible.first));
    for (const old of byDistance.slice(0, Math.max(0, pages.size - CACHED_PAGES_MAX))) pages.delete(old);
    this.#pages = pages;
  }
}
