// Determines which strings in a table are document IDs. An ID can be any string, so the server is
// queried, with one request for all cells that appeared together.

import { SvelteSet } from "svelte/reactivity";

import { databasePath, post } from "../../lib/api";
import { isDate } from "../schema/schema";

const BATCH_DELAY_MS = 60; // the strings that appear within this time share one request
const BATCH_SIZE = 1000; // strings per request
const CACHE_MAX = 50_000; // beyond this many strings, the cache is cleared
const ID_LENGTH_MAX = 512;

// couldBeId reports whether text is worth looking up. Dates and prose are not: a string with spaces
// is looked up only if it starts with an ID prefix such as "orders/".
const couldBeId = (text: string) => text.length <= ID_LENGTH_MAX && /^(\S+$|[^\s/]+\/)/.test(text) && !isDate(text);

export class References {
  #existingIds = new SvelteSet<string>(); // in lower case, because IDs are case-insensitive
  #requested = new Set<string>(); // the strings that are queued or were looked up
  #queue: string[] = [];
  #generation = $state(0); // incremented by recheck, to rerun the effects that called lookUp
  #timer: ReturnType<typeof setTimeout> | undefined;
  #controller = new AbortController();

  constructor(readonly db: string) {}

  // has reports whether a lookup has found a document whose ID is text.
  has = (text: string) => this.#existingIds.has(text.toLowerCase());

  // lookUp queues text for a lookup. The has() method reports the result once it has arrived. An
  // effect that calls lookUp runs again after each call of recheck.
  lookUp(text: string) {
    void this.#generation;
    if (this.#requested.has(text) || !couldBeId(text)) return;
    this.#requested.add(text);
    this.#queue.push(text);
    this.#timer ??= setTimeout(() => this.#flush(), BATCH_DELAY_MS);
  }

  // recheck repeats the lookups after documents were written or deleted. Existing links stay until
  // the response arrives.
  recheck() {
    this.#requested.clear();
    this.#generation++;
  }

  close = () => {
    clearTimeout(this.#timer);
    this.#controller.abort();
  };

  async #flush() {
    const queued = this.#queue.splice(0);
    this.#timer = undefined;
    if (Math.max(this.#requested.size, this.#existingIds.size) > CACHE_MAX) {
      this.#existingIds.clear();
      return this.recheck();
    }
    while (queued.length > 0) {
      const ids = queued.splice(-BATCH_SIZE);
      try {
        // Use a query, because a load by IDs fails entirely if one of the documents is in conflict.
        const { Results } = await post(databasePath(this.db, "queries"), {
          query: { metadataOnly: true, allowHints: true },
          body: { Query: "from @all_docs where id() in ($ids)", QueryParameters: { ids }, PageSize: BATCH_SIZE },
          signal: this.#controller.signal,
        });
        const existing = new Set(Results.map((doc: any) => doc["@metadata"]["@id"].toLowerCase()));
        for (const id of ids.map((id) => id.toLowerCase())) {
          if (existing.has(id)) this.#existingIds.add(id);
          else this.#existingIds.delete(id);
        }
      } catch {
        // the cells stay plain text, and are looked up again when they next appear
        for (const id of ids) this.#requested.delete(id);
      }
    }
  }
}
