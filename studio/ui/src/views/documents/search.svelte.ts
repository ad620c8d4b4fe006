// The documents that a filter finds, or all in some order: a query, read a page at a time.

import { pathOf, stepsOf } from "../../editor/rql-names";
import { get, of, post, send } from "../../lib/api";
import { elements, members } from "../../lib/json";
import { asked } from "../../lib/rql";
import { bare } from "../document/stored";
import type { Hint } from "../query/hints";
import type { Asked } from "./filter";
import type { Row } from "./table";

// A click on a column's head shall not keep a server busy for minutes without a question.
const INDEXED_UNASKED = 100_000; // documents

export class Search {
  index = $state(""); // what has answered; empty until then
  creates = $state(false); // an auto-index, because none had the fields
  toIndex = $state(0); // documents, while the user has not agreed to index that many
  isStale = $state(false);
  hints = $state.raw<Hint[]>([]);

  #isPlanned = false;
  #requests = 0;

  constructor(
    readonly db: string,
    readonly collection: string,
    readonly query: Asked,
  ) {}

  // isReading tells whether an answer is awaited. It may take longer than the pause between two refreshes, which must not cancel it.
  get isReading() {
    return this.#requests > 0;
  }

  agree() {
    [this.toIndex, this.creates, this.#isPlanned] = [0, true, true];
  }

  async #plan(signal?: AbortSignal) {
    const plan = await post(of(this.db, "queries"), { query: { debug: "explain" }, body: asked(this.query.q, this.query.p), signal });
    if (plan.IndexName) {
      [this.toIndex, this.#isPlanned] = [0, true];
      return;
    }
    const { CountOfDocuments, Collections } = await get(of(this.db, "collections/stats"), { signal });
    const name = Object.keys(Collections).find((name) => name.toLowerCase() === this.collection.toLowerCase());
    const documents = this.collection ? (Collections[name ?? ""] ?? 0) : CountOfDocuments;
    if (documents > INDEXED_UNASKED) this.toIndex = documents;
    else this.agree();
  }

  // read returns rows with the values at paths, and with all of their fields if withAll.
  async read(paths: string[], withAll: boolean, start: number, size: number, signal: AbortSignal) {
    const { results, total } = await this.#ask(start, size, false, signal);
    return { rows: results.map((json) => rowOf(json, paths, withAll)), total };
  }

  async ids(start: number, size: number): Promise<string[]> {
    return (await this.#ask(start, size, true)).results.map((json) => JSON.parse(json)["@metadata"]["@id"]);
  }

  async #ask(Start: number, PageSize: number, metadataOnly: boolean, signal?: AbortSignal): Promise<{ results: string[]; total: number }> {
    this.#requests++;
    try {
      if (!this.#isPlanned) await this.#plan(signal);
      if (!this.#isPlanned) return { results: [], total: 0 };
      const body = asked(this.query.q, this.query.p, { Start, PageSize });
      const answer = members(await (await send("POST", of(this.db, "queries"), { query: { metadataOnly }, body, signal })).text());
      const parsed = (name: string) => JSON.parse(answer.get(name) ?? "null");
      [this.index, this.isStale, this.hints] = [parsed("IndexName"), parsed("IsStale"), parsed("Hints") ?? []];
      return { results: elements(answer.get("Results")!), total: parsed("TotalResults") };
    } finally {
      this.#requests--;
    }
  }
}

function rowOf(json: string, paths: string[], withAll: boolean): Row {
  const fields = members(json);
  const metadata = JSON.parse(fields.get("@metadata")!);
  const values = new Map<string, string>();
  for (const [name, value] of fields) if (withAll && name !== "@metadata") values.set(pathOf(name), value);
  for (const path of paths) {
    const [name, ...below] = stepsOf(path).filter((step) => step !== null);
    const value = below.reduce((at, step) => (at?.[0] === "{" ? members(at).get(step) : undefined), fields.get(name!));
    if (value !== undefined) values.set(path, value);
  }
  return {
    id: metadata["@id"],
    collection: metadata["@collection"] ?? "@empty",
    modified: metadata["@last-modified"],
    size: new TextEncoder().encode(bare(fields)).length,
    values,
  };
}
