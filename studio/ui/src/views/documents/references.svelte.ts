// Finds out which strings in a table are document IDs. An ID can look like anything, so the server
// is asked, in one request for all cells that appeared together.

import { SvelteSet } from "svelte/reactivity";

import { of, post } from "../../lib/api";
import { isDate } from "../schema/schema";

const GATHER_MS = 60; // rows that are scrolled past share one request
const BATCH = 1000; // strings per request
const REMEMBERED = 50_000; // beyond this many strings, the cache is cleared
const ID_LENGTH = 512;

// Prose is not worth looking up. A string with spaces is looked up only if it has an ID prefix.
const mayBeID = (text: string) => text.length <= ID_LENGTH && /^(\S+$|[^\s/]+\/)/.test(text) && !isDate(text);

export class References {
  #found = new SvelteSet<string>(); // in lower case, because IDs are case-insensitive
  #asked = new Set<string>();
  #waiting: string[] = [];
  #round = $state(0);
  #timer: ReturnType<typeof setTimeout> | undefined;
  #stop = new AbortController();

  constructor(readonly db: string) {}

  has = (text: string) => this.#found.has(text.toLowerCase());

  // lookUp queues text for a lookup. An effect that calls it runs again after recheck.
  want(text: string) {
    void this.#round;
    if (this.#asked.has(text) || !mayBeID(text)) return;
    this.#asked.add(text);
    this.#waiting.push(text);
    this.#timer ??= setTimeout(() => this.#ask(), GATHER_MS);
  }

  // recheck repeats the lookups after documents were written or deleted. Existing links stay until
  // the response arrives.
  recheck() {
    this.#asked.clear();
    this.#round++;
  }

  close = () => {
    clearTimeout(this.#timer);
    this.#stop.abort();
  };

  async #ask() {
    const waiting = this.#waiting.splice(0);
    this.#timer = undefined;
    if (Math.max(this.#asked.size, this.#found.size) > REMEMBERED) {
      this.#found.clear();
      return this.recheck();
    }
    while (waiting.length > 0) {
      const ids = waiting.splice(-BATCH);
      try {
        // Use a query, because a load by IDs fails entirely if one of the documents is in conflict.
        const { Results } = await post(of(this.db, "queries"), {
          query: { metadataOnly: true },
          body: { Query: "from @all_docs where id() in ($ids)", QueryParameters: { ids }, PageSize: BATCH },
          signal: this.#stop.signal,
        });
        const there = new Set(Results.map((doc: any) => doc["@metadata"]["@id"].toLowerCase()));
        for (const id of ids.map((id) => id.toLowerCase())) {
          if (there.has(id)) this.#found.add(id);
          else this.#found.delete(id);
        }
      } catch {
        // the cells stay plain text, and are looked up again when they next appear
        for (const id of ids) this.#asked.delete(id);
      }
    }
  }
}
