// The index types of the API, and helpers for them.

import { quoted } from "../../lib/rql";
import { current } from "../../lib/state.svelte";

export interface IndexStats {
  Name: string;
  Type: string; // a key of TYPES
  State: "Normal" | "Disabled" | "Idle" | "Error";
  Status: "Running" | "Paused" | "Disabled";
  LockMode: "Unlock" | "LockedIgnore" | "LockedError";
  Priority: "Low" | "Normal" | "High";
  IsStale: boolean;
  EntriesCount: number;
  ErrorsCount: number;
  MappedPerSecondRate: number;
  LastIndexingTime: string | null;
  LastQueryingTime: string | null;
  Collections: Record<string, { DocumentLag: number; TombstoneLag: number }>;
  [more: string]: any;
}

export const TYPES: Record<string, string> = {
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
  [more: string]: any;
}

export const isAutomatic = (name: string) => name.startsWith("Auto/");

// indexProgress returns the fraction of documents that an index has processed, from 0 to 1.
export function progressOf(index: IndexStats): number {
  let [all, behind] = [0, 0];
  for (const [collection, lag] of Object.entries(index.Collections)) {
    all += current.collections[collection] ?? current.stats?.CountOfDocuments ?? 0;
    behind += lag.DocumentLag;
  }
  return all === 0 ? 1 : Math.max(0, 1 - behind / all);
}

export const queryOf = (name: string) => `from index ${quoted(name)}`;
