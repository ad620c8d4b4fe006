// One execution of a query. The first page loads at once, and the others as they scroll into view.

import { isAborted, databasePath, send, type ApiError } from "../../lib/api";
import { rawElements, rawProperties } from "../../lib/json";
import { queryRequestBody } from "../../lib/rql";
import type { Hint } from "./hints";

const PAGE_SIZE = 100; // in rows

export interface Row {
  id: string; // the document ID, or "" if the result has none
  isDocument: boolean; // true for a whole document, false for a projection
  score?: number; // the relevance or similarity, if an index has found the result
  text: string; // raw JSON
  values: Map<string, string>; // raw JSON values, by field name
}

export interface QueryResponse {
  rows: Row[];
  raw: Map<string, string>; // the properties of the response, as raw JSON
  Results: any[]; // the parsed rows, in which long numbers may be rounded
  TotalResults: number;
  IndexName: string;
  IsStale: boolean;
  DurationInMs: number;
  Includes: Record<string, any>;
  Highlightings?: Record<string, Record<string, string[]>>;
  Explanations?: Record<string, string[]>;
  Timings?: Timing;
  Steps?: Step[];
  Hints?: Hint[];
  [property: string]: any;
}

export interface Step {
  Name: string;
  Detail: string;
  Rows: number;
  DurationInMs: number;
}

export interface Timing {
  DurationInMs: number;
  Timings?: Record<string, Timing> | null;
}

export function parseRow(text: string): Row {
  const values = rawProperties(text);
  const metadata = JSON.parse(values.get("@metadata") ?? "{}");
  const id: string = metadata["@id"] ?? "";
  return { id, isDocument: id !== "" && !metadata["@projection"], score: metadata["@index-score"], text, values };
}

// isIndex reports whether the IndexName of a response names a real index. For a query that reads
// the documents directly, the server reports "AllDocs" or a name such as "collection/Orders".
export const isIndex = (name: string) => name !== "AllDocs" && !name.startsWith("collection/");

// shortIndexName truncates an index name. The name of an auto-index lists all its fields, and would
// crowd out the results.
export const shortIndexName = (index: string) => (index.length > 48 ? `${index.slice(0, 47)}…` : index);

// Plan names the index that would serve a query. An IndexName of null means that running the query
// creates an auto-index.
export interface Plan {
  IndexName: string | null;
  // The auto-indexes that were considered, each with the reason why it can or cannot serve the
  // query. If the query names an index or needs none, the only entry is that index or the
  // collection.
  Results: { Index: string; Reason: string }[];
}

// QueryRun is one execution of a query, which starts in the constructor. With explain, it asks
// the server for the plan, and then runs the query to measure its steps.
export class QueryRun {
  response = $state.raw<QueryResponse | null>(null); // the first page
  plan = $state.raw<Plan | null>(null); // set instead of response if the query is explained
  steps = $state.raw<Step[] | null>(null); // follows the plan
  failure = $state.raw<ApiError | null>(null);
  busy = $state(true); // the first page, or the plan, is still loading
  count = $state(0); // the number of rows that can be scrolled to
  private pages = $state.raw<Record<number, Row[]>>({});
  private requestedPages = new Set([0]);
  private controller = new AbortController();

  constructor(
    readonly database: string,
    readonly text: string,
    readonly parameters: string, // raw JSON
    explain = false,
  ) {
    void this.execute(explain);
  }

  private async send(start: number, debug = "", size = PAGE_SIZE): Promise<Response> {
    return send("POST", databasePath(this.database, "queries"), {
      query: { debug },
      body: queryRequestBody(this.text, this.parameters, { Start: start, PageSize: size }),
      signal: this.controller.signal,
    });
  }

  private async fetchPage(start: number): Promise<QueryResponse> {
    const text = await (await this.send(start)).text();
    const raw = rawProperties(text);
    return { ...JSON.parse(text), raw, rows: rawElements(raw.get("Results") ?? "[]").map(parseRow) };
  }

  private async execute(explain: boolean) {
    try {
      if (explain) {
        this.plan = await (await this.send(0, "explain")).json();
        this.steps = (await (await this.send(0, "steps")).json()).Steps;
      } else {
        const response = await this.fetchPage(0);
        this.pages = { 0: response.rows };
        // TotalResults may exceed the number of rows, because of a limit clause. A page that is not
        // full therefore marks the end of the results.
        this.count = response.rows.length < PAGE_SIZE ? response.rows.length : response.TotalResults;
        this.response = response;
      }
    } catch (e) {
      if (!isAborted(e)) this.failure = e as ApiError;
    }
    this.busy = false;
  }

  row = (i: number) => this.pages[Math.floor(i / PAGE_SIZE)]?.[i % PAGE_SIZE];

  // setVisibleRange fetches the pages for the rows in [from, to) that are not loaded yet.
  setVisibleRange = async (from: number, to: number) => {
    for (let page = Math.floor(from / PAGE_SIZE); page * PAGE_SIZE < to; page++) {
      if (this.requestedPages.has(page)) continue;
      this.requestedPages.add(page);
      try {
        const { rows } = await this.fetchPage(page * PAGE_SIZE);
        this.pages = { ...this.pages, [page]: rows };
        if (rows.length < PAGE_SIZE) this.count = Math.min(this.count, page * PAGE_SIZE + rows.length);
      } catch (e) {
        this.requestedPages.delete(page);
        if (!isAborted(e)) this.failure = e as ApiError;
        return;
      }
    }
  };

  // fetchResults returns up to `limit` results from the start, in one request.
  async fetchResults(limit: number): Promise<any[]> {
    return this.count < PAGE_SIZE ? this.response!.Results : (await (await this.send(0, "", limit)).json()).Results;
  }

  cancel() {
    this.controller.abort();
  }
}
