// Turns the progress and results of operations into text, in the same way for all operation types.

import { formatBytes, formatCount, formatDuration, pluralize } from "./format";
import type { Operation } from "./notifications.svelte";

// splitCamelCase turns "DatabaseCompact" into "Database compact".
export const splitCamelCase = (name: string) => name.replace(/([a-z])([A-Z])/g, (_, a, b) => `${a} ${b.toLowerCase()}`);

const TITLES: Record<string, string> = {
  UpdateByQuery: "Patch by query",
  DeleteByQuery: "Delete by query",
  DatabaseExport: "Export",
  DatabaseImport: "Import",
  DatabaseCompact: "Compaction",
  VerifyReplicas: "Comparison of replicas",
  DocumentsRestore: "Restore of documents",
  DatabaseRestore: "Restore",
  DatabaseBackup: "Backup",
  DatabaseRevert: "Revert",
  EnforceRevisionConfiguration: "Enforce revisions configuration",
  BulkInsert: "Bulk insert",
};
export const operationTitle = (o: Operation) => TITLES[o.Kind] ?? splitCamelCase(o.Kind);

// operationProgress returns the completed fraction, from 0 to 1, or undefined if the operation does
// not report it. Each kind of operation has its own property names for the completed and the total
// amount.
export function operationProgress(o: Operation): number | undefined {
  const progress = o.State.Progress ?? {};
  const [done, total] = [
    progress.Processed ?? progress.GlobalProgress ?? progress.FileBytes ?? progress.DoneBytes ?? progress.Bytes,
    progress.Total ?? progress.GlobalTotal ?? progress.TotalBytes,
  ];
  return total > 0 && done !== undefined ? Math.min(1, done / total) : undefined;
}

export function elapsedText(o: Operation): string {
  const ms = new Date(o.EndTime ?? Date.now()).getTime() - new Date(o.StartTime).getTime();
  return ms < 1 ? "less than 1 ms" : formatDuration(ms);
}

// ITEM_TYPES maps the item types of export and import files to their singular and plural names, in
// the order in which forms offer them. The plural is also the label in those forms, so it is not
// always a literal plural.
export const ITEM_TYPES: Record<string, [singular: string, plural: string]> = {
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
const describeItems = (items: Record<string, { WrittenCount: number }>) =>
  Object.entries(items)
    .filter(([, c]) => c.WrittenCount > 0)
    .map(([kind, c]) => pluralize(c.WrittenCount, ITEM_TYPES[kind]?.[0] ?? splitCamelCase(kind).toLowerCase(), ITEM_TYPES[kind]?.[1]))
    .join(", ");

// describeReport summarizes a report, which is the progress or the result of an operation of the
// given kind. Reports have a different shape for each kind, and are recognized by their properties.
// For an unknown shape, it lists the numeric properties.
export function describeReport(kind: string, report: any): string {
  if (!report) return "";
  // An import or an export reports its items.
  if (report.Items) {
    const problems = report.ProblemCount ? `${pluralize(report.ProblemCount, "problem")}` : "";
    const size = report.FileBytes ? `${formatBytes(report.FileBytes)} read` : "";
    return [describeItems(report.Items) || "Nothing written", problems, size].filter(Boolean).join(", ");
  }
  if (report.Stage || report.Phase) {
    const size = report.TotalBytes ? `: ${formatBytes(report.DoneBytes ?? report.Bytes)} of ${formatBytes(report.TotalBytes)}` : "";
    return (report.Stage || report.Phase) + size;
  }
  if (report.Targets) return `${report.Kind} backup to ${report.Targets.map((t: any) => t.Location).join(", ")}`;
  if (report.Summary) return report.Summary; // the result of a restore drill
  // The result of a backup verification has the list Damaged, which is truthy even if it is empty.
  if (report.Damaged) return `${pluralize(report.Files, "file")} verified, ${formatBytes(report.Bytes)}`;
  if (report.Processed !== undefined) return `${formatCount(report.Processed)} of ${pluralize(report.Total, "document")}`;
  if (report.Total !== undefined) return `${pluralize(report.Total, "document")} ${kind === "DeleteByQuery" ? "deleted" : "processed"}`;
  if (report.Message) return report.Message;
  return Object.entries(report)
    .filter(([, value]) => typeof value === "number")
    .map(([name, value]) => `${splitCamelCase(name)}: ${formatCount(value as number)}`)
    .join(", ");
}

// statusText returns one line with the progress of an operation, or with its outcome.
export function statusText(o: Operation): string {
  switch (o.State.Status) {
    case "Completed":
      return describeReport(o.Kind, o.State.Result) || "Done";
    case "Faulted":
      return o.State.Result?.Message ?? "Failed";
    case "Canceled":
      return ["Canceled", describeReport(o.Kind, o.State.Progress)].filter(Boolean).join(" after ");
    default:
      return describeReport(o.Kind, o.State.Progress);
  }
}
