// The index types of the API, and helpers for them.

import { quoteRql } from "../../lib/rql";
import { currentDatabase } from "../../lib/state.svelte";

export interface IndexStats {
  Name: string;
  Type: string; // a key of INDEX_TYPE_LABELS
  // State is the condition of the index: "Idle" is an auto-index that has not been queried for a
  // long time, and "Error" is an index that an error has stopped. Status says only whether indexing
  // is running, so an index in the state "Error" has the status "Paused".
  State: "Normal" | "Disabled" | "Idle" | "Error";
  Status: "Running" | "Paused" | "Disabled" | "Pending";
  LockMode: "Unlock" | "LockedIgnore" | "LockedError";
  Priority: "Low" | "Normal" | "High";
  IsStale: boolean;
  EntriesCount: number;
  ErrorsCount: number;
  MappedPerSecondRate: number;
  LastIndexingTime: string | null;
  LastQueryingTime: string | null;
  // For each collection that the index covers, the documents and tombstones still to index.
  Collections: Record<string, { DocumentLag: number; TombstoneLag: number }>;
  [property: string]: any;
}

export const INDEX_TYPE_LABELS: Record<string, string> = {
  Map: "Map",
  MapReduce: "Map-reduce",
  JavaScriptMap: "JavaScript map",
  JavaScriptMapReduce: "JavaScript map-reduce",
  AutoMap: "Auto map",
  AutoMapReduce: "Auto map-reduce",
};

export interface Definition {
  Name: string;
  Maps: string[];
  Reduce?: string | null;
  Fields?: Record<string, Record<string, any> | null> | null;
  Configuration?: Record<string, string | null> | null;
  [property: string]: any;
}

export const isAutoIndex = (name: string) => name.startsWith("Auto/");

// indexProgress returns the fraction of documents that an index has processed, from 0 to 1.
export function indexProgress(index: IndexStats): number {
  let [total, pending] = [0, 0];
  for (const [collection, lag] of Object.entries(index.Collections)) {
    total += currentDatabase.collections[collection] ?? currentDatabase.stats?.CountOfDocuments ?? 0;
    pending += lag.DocumentLag;
  }
  return total === 0 ? 1 : Math.max(0, 1 - pending / total);
}

// indexQuery returns the RQL query for everything in an index. Callers may append clauses.
export const indexQuery = (name: string) => `from index ${quoteRql(name)}`;
