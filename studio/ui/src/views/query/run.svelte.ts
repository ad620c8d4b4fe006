// One run of a query: its first page at once, the others as they come into sight.

import { isAborted, of, send, type ApiError } from "../../lib/api";
import { elements, members } from "../../lib/json";
import { asked } from "../../lib/rql";
import type { Hint } from "./hints";

const PAGE = 100; // rows

export interface Row {
  id: string; // of a document, "" for others
  isDocument: boolean; // a whole one, no projection
  text: string; // as it is written
  values: Map<string, string>; // by name, as they are written
}

export interface Answer {
  rows: Row[];
  written: Map<string, string>; // members of the answer, as they are written
  Results: any[]; // the rows, with numbers as a browser knows them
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

// isIndex tells whether a name that an answer gives for its source is that of an index.
export const isIndex = (name: string) => name !== "AllDocs" && !name.startsWith("collection/");

// shortName keeps the name of an auto-index, which lists all its fields, from taking the room of the results.
export const shortName = (index: string) => (index.length > 48 ? `${index.slice(0, 47)}…` : index);

// Plan tells what would answer a query; nothing: an index that running it makes.
export interface Plan {
  IndexName: string | null;
  Results: { Index: string; Reason: string }[]; // automatic indexes, or what answers without a choice
}

export class Run {
  answer = $state.raw<Answer | null>(null); // the first page
  plan = $state.raw<Plan | null>(null); // instead of an answer, of a run that explains
  failure = $state.raw<ApiError | null>(null);
  busy = $state(true);
  count = $state(0); // of rows that can be scrolled to
  private pages = $state.raw<Record<number, Row[]>>({});
  private asked = new Set([0]);
  private stop = new AbortController();

  constructor(
    readonly database: string,
    readonly text: string,
    readonly parameters: string, // JSON, as it is written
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
        // A limit in the text ends the rows before their total.
        this.count = answer.rows.length < PAGE ? answer.rows.length : answer.TotalResults;
        this.answer = answer;
      }
    } catch (e) {
      if (!isAborted(e)) this.failure = e as ApiError;
    }
    this.busy = false;
  }

  row = (i: number) => this.pages[Math.floor(i / PAGE)]?.[i % PAGE];

  // need fetches the pages of rows from ≤ i < to that are not there yet.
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
