// Runs the query behind a filtered or sorted document table, a page at a time.

import { joinPath, parsePath } from "../../editor/rql-names";
import { get, databasePath, post, send } from "../../lib/api";
import { rawElements, rawProperties } from "../../lib/json";
import { queryRequestBody } from "../../lib/rql";
import { stripServerMetadata } from "../document/stored";
import type { Hint } from "../query/hints";
import type { QueryWithParameters } from "./filter";
import type { Row } from "./table";

// If a query needs a new auto-index over more documents than this, the user must confirm it first.
// A mere click on a column header must not keep the server indexing for minutes.
const CONFIRM_INDEX_THRESHOLD = 100_000;

export class Search {
  index = $state(""); // the index that served the query; empty until the first response
  createsIndex = $state(false); // the query creates an auto-index, because no index has the fields
  // The number of documents that the new auto-index would read, while the query waits for the user
  // to confirm it. It is 0 at all other times.
  documentsToIndex = $state(0);
  isStale = $state(false);
  hints = $state.raw<Hint[]>([]); // the server's hints about probable mistakes

  #isPlanned = false; // the query may run: it needs no new index, or creating one is allowed
  #pendingRequests = 0;

  constructor(
    readonly db: string,
    readonly collection: string,
    readonly query: QueryWithParameters,
  ) {}

  // isLoading reports whether a request is pending. The table skips its automatic refreshes during
  // that time, because a refresh cancels pending requests, and a slow request would never finish.
  get isLoading() {
    return this.#pendingRequests > 0;
  }

  // confirmIndexing allows the query to run, and so to create its auto-index.
  confirmIndexing() {
    [this.documentsToIndex, this.createsIndex, this.#isPlanned] = [0, true, true];
  }

  // #plan decides whether the query may run, without running it. It may if the server has an index
  // for it, or if the new auto-index would be small. Otherwise #plan sets documentsToIndex, and the
  // search has no results until confirmIndexing is called.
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
        await (await send("POST", databasePath(this.db, "queries"), { query: { metadataOnly, allowHints: true }, body, signal })).text(),
      );
      const parseProperty = (name: string) => JSON.parse(response.get(name) ?? "null");
      [this.index, this.isStale, this.hints] = [parseProperty("IndexName"), parseProperty("IsStale"), parseProperty("Hints") ?? []];
      return { results: rawElements(response.get("Results")!), total: parseProperty("TotalResults") };
    } finally {
      this.#pendingRequests--;
    }
  }
}

// parseRow converts a document in a query result to a table row; see loadRows for the parameters.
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
