// The views in which the cause of an alert can be examined or removed.

import { findView, mayOpen } from "../views";
import type { Alert } from "./alerts.svelte";
import { link } from "./router.svelte";
import { server } from "./state.svelte";

const ALERTS_BY_VIEW: Record<string, string[]> = {
  access: ["CertificateExpiring", "CredentialExpiring"],
  audit: ["AccessRefused"],
  backups: ["BackupFailed", "NoBackup"],
  cluster: ["NodeDown", "NodeRefused", "NoMajority", "LinkDown", "ClockSkew", "SettingsDiffer", "ReplicationStuck", "DatabaseUnavailable"],
  conflicts: ["Conflicts"],
  databases: ["DatabaseFailed", "DiskFull", "DiskLow"],
  events: ["LeaderUnstable"],
  "index-errors": ["IndexErrors"],
  indexes: ["IndexStale", "IndexFanout", "UnusedIndex"],
  io: ["DiskSlow", "DiskHangs", "WriteStall"],
  logs: ["CrashLoop", "DataDamaged", "LogStuck", "RequestsFailing", "TelemetryFailing"],
  memory: ["MemoryGrowing", "LowMemory"],
  metrics: ["CPUSaturated"],
  operations: ["SpaceHeldBack"],
  "query-statistics": ["SlowQuery", "LargeResult"],
  replicas: ["ReplicaMissing", "ReplicaBehind", "ReplicasDiffer"],
  settings: ["UnsafeSetting"],
  tasks: ["TaskFailing", "TaskBehind", "DeadLetters"],
  "unique-fields": ["UniqueDuplicates"],
};

// These views, and the corresponding commands, show only the node that serves them.
const NODE_VIEWS = ["audit", "io", "logs", "memory", "metrics", "operations", "query-statistics", "settings"];

const viewPath = (alert: Alert) => Object.keys(ALERTS_BY_VIEW).find((path) => ALERTS_BY_VIEW[path]!.includes(alert.Name)) ?? "";

// needsOtherNode reports whether an alert must be examined on another node than this one.
export const needsOtherNode = (alert: Alert) => NODE_VIEWS.includes(viewPath(alert)) && alert.Node !== server.node;

// alertView returns the view for an alert, if there is one that the user may open. For an alert about
// another node, that may be the cluster view, which links to the node.
export function alertView(alert: Alert): { title: string; href: string } | undefined {
  const path = needsOtherNode(alert) ? "cluster" : viewPath(alert);
  for (const database of [alert.Database, ""]) {
    const view = findView(path, database);
    if (view && mayOpen(view, database)) return { title: view.title, href: link(path, {}, database) };
  }
  return undefined;
}
