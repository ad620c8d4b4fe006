// Runs the query behind a filtered or sorted document table, a page at a time.

import { joinPath, parsePath } from "../../editor/rql-names";
import { get, databasePath, post, send } from "../../lib/api";
import { rawElements, rawProperties } from "../../lib/json";
import { queryRequestBody } from "../../lib/rql";
import { stripServerMetadata } from "../document/stored";
import type { Hint } from "../query/hints";
import type { QueryWithParameters } from "./filter";
import type { Row } from "./table";

// A click on a column header must not keep the server indexing for minutes without confirmation.
const CONFIRM_INDEX_THRESHOLD = 100_000; // in documents

export class Search {
  index = $state(""); // the index that served the query; empty until the first response
  createsIndex = $state(false); // the query creates an auto-index, because no index has the fields
  documentsToIndex = $state(0); // the number of documents to index, while the user has not confirmed
  isStale = $state(false);
  hints = $state.raw<Hint[]>([]);

  #isPlanned = false;
  #pendingRequests = 0;

  constructor(
    readonly db: string,
    readonly collection: string,
    readonly query: QueryWithParameters,
  ) {}

  // isLoading reports whether a request is pending. A request may outlast the refresh interval, and
  // a refresh must not cancel it.
  get isLoading() {
    return this.#pendingRequests > 0;
  }

  confirmIndexing() {
    [this.documentsToIndex, this.createsIndex, this.#isPlanned] = [0, true, true];
  }

  async #plan(signal?: AbortSignal) {
    const plan = await post(databasePath(this.db, "queries"), {
      query: { debug: "explain" },
      body: queryRequestBody(this.query.q, this.query.p),
      signal,
    });
    if (plan.IndexName) {
      [this.documentsToIndex, this.#isPlanned] = [0, true];
      return;
    }
    const { CountOfDocuments, Collections } = await get(databasePath(this.db, "collections/stats"), { signal });
    const name = Object.keys(Collections).find((name) => name.toLowerCase() === this.collection.toLowerCase());
    const documents = this.collection ? (Collections[name ?? ""] ?? 0) : CountOfDocuments;
    if (documents > CONFIRM_INDEX_THRESHOLD) this.documentsToIndex = documents;
    else this.confirmIndexing();
  }

  // loadRows returns rows with the values at paths, and also with all top-level fields if
  // includeAllFields is set.
  async loadRows(paths: string[], includeAllFields: boolean, start: number, size: number, signal: AbortSignal) {
    const { results, total } = await this.#fetchPage(start, size, false, signal);
    return { rows: results.map((json) => parseRow(json, paths, includeAllFields)), total };
  }

  async ids(start: number, size: number): Promise<string[]> {
    return (await this.#fetchPage(start, size, true)).results.map((json) => JSON.parse(json)["@metadata"]["@id"]);
  }

  async #fetchPage(
    Start: number,
    PageSize: number,
    metadataOnly: boolean,
    signal?: AbortSignal,
  ): Promise<{ results: string[]; total: number }> {
    this.#pendingRequests++;
    try {
      if (!this.#isPlanned) await this.#plan(signal);
      if (!this.#isPlanned) return { results: [], total: 0 };
      const body = queryRequestBody(this.query.q, this.query.p, { Start, PageSize });
      const response = rawProperties(
        await (await send("POST", databasePath(this.db, "queries"), { query: { metadataOnly }, body, signal })).text(),
      );
      const parseProperty = (name: string) => JSON.parse(response.get(name) ?? "null");
      [this.index, this.isStale, this.hints] = [parseProperty("IndexName"), parseProperty("IsStale"), parseProperty("Hints") ?? []];
      return { results: rawElements(response.get("Results")!), total: parseProperty("TotalResults") };
    } finally {
      this.#pendingRequests--;
    }
  }
}

function parseRow(json: string, paths: string[], includeAllFields: boolean): Row {
  const fields = rawProperties(json);
  const metadata = JSON.parse(fields.get("@metadata")!);
  const values = new Map<string, string>();
  for (const [name, value] of fields) if (includeAllFields && name !== "@metadata") values.set(joinPath(name), value);
  for (const path of paths) {
    const [name, ...nestedNames] = parsePath(path).filter((segment) => segment !== null);
    const value = nestedNames.reduce(
      (parent, segment) => (parent?.[0] === "{" ? rawProperties(parent).get(segment) : undefined),
      fields.get(name!),
    );
    if (value !== undefined) values.set(path, value);
  }
  return {
    id: metadata["@id"],
    collection: metadata["@collection"] ?? "@empty",
    modified: metadata["@last-modified"],
    size: new TextEncoder().encode(stripServerMetadata(fields)).length,
    values,
  };
}
