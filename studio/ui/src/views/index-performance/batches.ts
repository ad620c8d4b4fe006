// The indexing batches that the server reports. An index processes changed documents in batches,
// and commits each batch as one transaction.

import { parseTimestamp } from "../../lib/format";
import type { TimeRange } from "../../lib/timeline.svelte";

const HISTORY_MAX = 5000; // batches kept per index

export interface Batch {
  start: number; // in Unix milliseconds
  end: number;
  // The number of batches that this record stands for. It can be more than 1, because the server
  // merges the records of small batches that ran close together.
  batches: number;
  documents: number;
  entries: number;
  removed: number; // the number of deleted documents whose entries were removed
  results: number; // the number of reduce results that changed
  failed: number;
  size: number; // the size of the entries, in bytes
  endedBy: keyof typeof END_REASONS;
  error: string | null;
  steps: Partial<Record<Step, number>>; // in milliseconds
}

export interface Index {
  name: string;
  batches: Batch[]; // oldest first
}

// STEPS lists the steps of a batch in order, each with its label and the CSS variable of its color.
// Remove processes deleted documents. Refer finds changes to the documents and compare-exchange
// values that the index's map functions have loaded. Store writes the output documents of a
// map-reduce index.
export const STEPS = {
  Remove: ["Remove", "--error"],
  Refer: ["Follow references", "--muted"],
  Read: ["Read", "--io-flush"],
  Map: ["Map", "--io-sync"],
  Reduce: ["Reduce", "--syntax-keyword"],
  Write: ["Write", "--io-write"],
  Commit: ["Commit", "--io-journal"],
  Store: ["Store results", "--warning"],
} as const;
export type Step = keyof typeof STEPS;
export const STEP_ORDER = Object.keys(STEPS) as Step[];

// END_REASONS describes each reason for ending a batch.
export const END_REASONS = {
  Done: "caught up",
  Bytes: "memory limit for a batch reached",
  Time: "time limit for a batch reached (1 s)",
  Close: "index closed",
  Error: "failed",
};

const parseBatch = (b: any): Batch => ({
  start: parseTimestamp(b.Started),
  end: parseTimestamp(b.Completed),
  batches: b.Batches,
  documents: b.InputCount,
  entries: b.OutputCount,
  removed: b.RemovedCount,
  results: b.ChangedResults,
  failed: b.FailedCount,
  size: b.Size,
  endedBy: b.EndedBy,
  error: b.Error,
  steps: Object.fromEntries(b.Details.Operations.map((o: any) => [o.Name, o.DurationInMs])),
});

export class BatchHistory {
  indexes: Index[] = [];

  // add takes a feed message or an HTTP response. After a reconnect the feed repeats the server's
  // history, so known batches are skipped.
  add(message: { Results: any[] }) {
    for (const { Name, Performance } of message.Results) {
      let index = this.indexes.find((i) => i.name === Name);
      if (!index) {
        index = { name: Name, batches: [] };
        this.indexes = [...this.indexes, index].sort((a, b) => a.name.localeCompare(b.name));
      }
      const last = index.batches.at(-1)?.end ?? 0;
      index.batches.push(...Performance.map(parseBatch).filter((b: Batch) => b.end > last));
      // Allow an excess of 10%, so that the array is not shifted for each new batch.
      if (index.batches.length > HISTORY_MAX * 1.1) index.batches.splice(0, index.batches.length - HISTORY_MAX);
    }
  }

  // span returns the start of the first batch and the end of the last batch of all indexes, or
  // undefined if there are no batches.
  span(): [number, number] | undefined {
    const nonEmpty = this.indexes.filter((i) => i.batches.length > 0);
    if (nonEmpty.length)
      return [Math.min(...nonEmpty.map((i) => i.batches[0]!.start)), Math.max(...nonEmpty.map((i) => i.batches.at(-1)!.end))];
  }
}

// visibleBatches yields the batches that overlap the range, newest first.
export function* visibleBatches(index: Index, { from, to }: TimeRange): Generator<Batch> {
  for (let i = index.batches.length - 1; i >= 0; i--) {
    const b = index.batches[i]!;
    if (b.end < from) return;
    if (b.start <= to) yield b;
  }
}

// busyTime returns the total time of a batch's steps, in milliseconds. For merged batches, it
// excludes the pauses between them, unlike end - start.
export const busyTime = (b: Batch) => Object.values(b.steps).reduce((sum, ms) => sum + ms, 0);

export interface BatchTotals {
  batches: number;
  documents: number;
  entries: number;
  failed: number;
  time: number; // in milliseconds
  steps: Record<Step, number>;
}

// sumBatches totals the batches of an index within a time range.
export function sumBatches(index: Index, span: TimeRange): BatchTotals {
  const sum: BatchTotals = {
    batches: 0,
    documents: 0,
    entries: 0,
    failed: 0,
    time: 0,
    steps: Object.fromEntries(STEP_ORDER.map((s) => [s, 0])) as any,
  };
  for (const b of visibleBatches(index, span)) {
    sum.batches += b.batches;
    sum.documents += b.documents;
    sum.entries += b.entries;
    sum.failed += b.failed;
    sum.time += busyTime(b);
    for (const s of STEP_ORDER) sum.steps[s] += b.steps[s] ?? 0;
  }
  return sum;
}
