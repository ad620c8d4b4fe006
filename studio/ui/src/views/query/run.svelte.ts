// One execution of a query. The first page loads at once, and the others as they scroll into view.

import { isAborted, of, send, type ApiError } from "../../lib/api";
import { elements, members } from "../../lib/json";
import { asked } from "../../lib/rql";
import type { Hint } from "./hints";

const PAGE = 100; // in rows

export interface Row {
  id: string; // the document ID, or "" if the result has none
  isDocument: boolean; // true for a whole document, false for a projection
  text: string; // raw JSON
  values: Map<string, string>; // raw JSON values, by field name
}

export interface Answer {
  rows: Row[];
  written: Map<string, string>; // the properties of the response, as raw JSON
  Results: any[]; // the parsed rows, in which long numbers may be rounded
  TotalResults: number;
  IndexName: string;
  IsStale: boolean;
  DurationInMs: number;
  Includes: Record<string, any>;
  Highlightings?: Record<string, Record<string, string[]>>;
  Explanations?: Record<string, string[]>;
  Timings?: Timing;
  Hints?: Hint[];
  [more: string]: any;
}

export interface Timing {
  DurationInMs: number;
  Timings?: Record<string, Timing> | null;
}

export function rowOf(text: string): Row {
  const values = members(text);
  const metadata = JSON.parse(values.get("@metadata") ?? "{}");
  const id: string = metadata["@id"] ?? "";
  return { id, isDocument: id !== "" && !metadata["@projection"], text, values };
}

// isIndex reports whether the IndexName of a response names a real index.
export const isIndex = (name: string) => name !== "AllDocs" && !name.startsWith("collection/");

// shortName truncates an index name. The name of an auto-index lists all its fields, and would
// crowd out the results.
export const shortName = (index: string) => (index.length > 48 ? `${index.slice(0, 47)}…` : index);

// Plan names the index that would serve a query. An IndexName of null means that running the query
// creates an auto-index.
export interface Plan {
  IndexName: string | null;
  // the candidate auto-indexes, or the only possible source
  Results: { Index: string; Reason: string }[];
}

export class Run {
  answer = $state.raw<Answer | null>(null); // the first page
  plan = $state.raw<Plan | null>(null); // set instead of response if the query is explained
  failure = $state.raw<ApiError | null>(null);
  busy = $state(true);
  count = $state(0); // the number of rows that can be scrolled to
  private pages = $state.raw<Record<number, Row[]>>({});
  private asked = new Set([0]);
  private stop = new AbortController();

  constructor(
    readonly database: string,
    readonly text: string,
    readonly parameters: string, // raw JSON
    explain = false,
  ) {
    void this.begin(explain);
  }

  private async send(start: number, debug = ""): Promise<Response> {
    return send("POST", of(this.database, "queries"), {
      query: { debug },
      body: asked(this.text, this.parameters, { Start: start, PageSize: PAGE }),
      signal: this.stop.signal,
    });
  }

  private async ask(start: number): Promise<Answer> {
    const text = await (await this.send(start)).text();
    const written = members(text);
    return { ...JSON.parse(text), written, rows: elements(written.get("Results") ?? "[]").map(rowOf) };
  }

  private async begin(explain: boolean) {
    try {
      if (explain) this.plan = await (await this.send(0, "explain")).json();
      else {
        const answer = await this.ask(0);
        this.pages = { 0: answer.rows };
        // A limit clause can end the results before TotalResults.
        this.count = answer.rows.length < PAGE ? answer.rows.length : answer.TotalResults;
        this.answer = answer;
      }
    } catch (e) {
      if (!isAborted(e)) this.failure = e as ApiError;
    }
    this.busy = false;
  }

  row = (i: number) => this.pages[Math.floor(i / PAGE)]?.[i % PAGE];

  // setVisibleRange fetches the pages for the rows from ≤ i < to that are not loaded yet.
  need = async (from: number, to: number) => {
    for (let page = Math.floor(from / PAGE); page * PAGE < to; page++) {
      if (this.asked.has(page)) continue;
      this.asked.add(page);
      try {
        const { rows } = await this.ask(page * PAGE);
        this.pages = { ...this.pages, [page]: rows };
        if (rows.length < PAGE) this.count = Math.min(this.count, page * PAGE + rows.length);
      } catch (e) {
        this.asked.delete(page);
        if (!isAborted(e)) this.failure = e as ApiError;
        return;
      }
    }
  };

  cancel() {
    this.stop.abort();
  }
}
