// Turns the progress and results of operations into text, in the same way for all operation types.

import { bytes, count, duration, many } from "./format";
import type { Operation } from "./notices.svelte";

// splitCamelCase turns "DatabaseCompact" into "Database compact".
export const words = (name: string) => name.replace(/([a-z])([A-Z])/g, (_, a, b) => `${a} ${b.toLowerCase()}`);

const titles: Record<string, string> = {
  UpdateByQuery: "Patch by query",
  DeleteByQuery: "Delete by query",
  DatabaseExport: "Export",
  DatabaseImport: "Import",
  DatabaseCompact: "Compaction",
  DocumentsRestore: "Restore of documents",
  DatabaseRestore: "Restore",
  DatabaseBackup: "Backup",
  DatabaseRevert: "Revert",
  EnforceRevisionConfiguration: "Enforce revisions configuration",
  BulkInsert: "Bulk insert",
};
export const titleOf = (o: Operation) => titles[o.Kind] ?? words(o.Kind);

// operationProgress returns the completed fraction, from 0 to 1, or undefined if the operation does
// not report it.
export function shareOf(o: Operation): number | undefined {
  const p = o.State.Progress ?? {};
  const [done, total] = [
    p.Processed ?? p.GlobalProgress ?? p.FileBytes ?? p.DoneBytes ?? p.Bytes,
    p.Total ?? p.GlobalTotal ?? p.TotalBytes,
  ];
  return total > 0 && done !== undefined ? Math.min(1, done / total) : undefined;
}

export function took(o: Operation): string {
  const ms = new Date(o.EndTime ?? Date.now()).getTime() - new Date(o.StartTime).getTime();
  return ms < 1 ? "less than 1 ms" : duration(ms);
}

// ITEM_TYPES maps the item types of export and import files to their singular and plural names, in
// the order in which forms offer them.
export const kinds: Record<string, [one: string, more: string]> = {
  Documents: ["document", "documents"],
  Attachments: ["attachment", "attachments"],
  CounterGroups: ["document with counters", "counters"],
  TimeSeries: ["time series", "time series"],
  RevisionDocuments: ["revision", "revisions"],
  Conflicts: ["conflict", "conflicts"],
  Indexes: ["index", "indexes"],
  Subscriptions: ["subscription", "subscriptions"],
  Identities: ["identity", "identities"],
  CompareExchange: ["compare-exchange value", "compare-exchange values"],
  DatabaseRecord: ["configuration", "configuration, analyzers, sorters"],
};

// describeItems summarizes what an import or export has written: "1,059 documents, 3 indexes".
const itemsOf = (items: Record<string, { WrittenCount: number }>) =>
  Object.entries(items)
    .filter(([, c]) => c.WrittenCount > 0)
    .map(([kind, c]) => many(c.WrittenCount, kinds[kind]?.[0] ?? words(kind).toLowerCase(), kinds[kind]?.[1]))
    .join(", ");

// describeReport summarizes the progress or the result of an operation of the given kind.
export function figuresOf(kind: string, told: any): string {
  if (!told) return "";
  if (told.Items) {
    const problems = told.ProblemCount ? `${many(told.ProblemCount, "problem")}` : "";
    const size = told.FileBytes ? `${bytes(told.FileBytes)} read` : "";
    return [itemsOf(told.Items) || "Nothing written", problems, size].filter(Boolean).join(", ");
  }
  if (told.Stage || told.Phase) {
    const size = told.TotalBytes ? `: ${bytes(told.DoneBytes ?? told.Bytes)} of ${bytes(told.TotalBytes)}` : "";
    return (told.Stage || told.Phase) + size;
  }
  if (told.Targets) return `${told.Kind} backup to ${told.Targets.map((t: any) => t.Location).join(", ")}`;
  if (told.Summary) return told.Summary; // the result of a restore drill
  if (told.Damaged) return `${many(told.Files, "file")} verified, ${bytes(told.Bytes)}`;
  if (told.Processed !== undefined) return `${count(told.Processed)} of ${many(told.Total, "document")}`;
  if (told.Total !== undefined) return `${many(told.Total, "document")} ${kind === "DeleteByQuery" ? "deleted" : "processed"}`;
  if (told.Message) return told.Message;
  return Object.entries(told)
    .filter(([, value]) => typeof value === "number")
    .map(([name, value]) => `${words(name)}: ${count(value as number)}`)
    .join(", ");
}

// statusText returns one line with the progress of an operation, or with its outcome.
export function tells(o: Operation): string {
  switch (o.State.Status) {
    case "Completed":
      return figuresOf(o.Kind, o.State.Result) || "Done";
    case "Faulted":
      return o.State.Result?.Message ?? "Failed";
    case "Canceled":
      return ["Canceled", figuresOf(o.Kind, o.State.Progress)].filter(Boolean).join(" after ");
    default:
      return figuresOf(o.Kind, o.State.Progress);
  }
}
