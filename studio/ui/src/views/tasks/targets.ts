// Describes the target of a task, and the direction in which data flows. The target is the system
// at the other end of the task, even if the task only receives from it, as a queue sink does.

import Archive from "@lucide/svelte/icons/archive";
import Cpu from "@lucide/svelte/icons/cpu";
import Database from "@lucide/svelte/icons/database";
import Files from "@lucide/svelte/icons/files";
import Network from "@lucide/svelte/icons/network";
import RadioTower from "@lucide/svelte/icons/radio-tower";
import Search from "@lucide/svelte/icons/text-search";
import Unplug from "@lucide/svelte/icons/unplug";
import Webhook from "@lucide/svelte/icons/webhook";

import { pluralize } from "../../lib/format";
import { joinWithAnd } from "../cluster/cluster";
import { parseMode } from "../replication/replication";
import { taskKind } from "./kinds";
import { isBackup, isSubscription, type Row } from "./tasks";

// TaskInfo is a task as the route "tasks" of a database lists it for the official clients. Unlike
// Task, which holds the status, it includes the definition.
export interface TaskInfo {
  TaskType: string;
  TaskName: string;
  Configuration?: Record<string, any>;
  BackupDestinations?: string[];
  Mode?: string; // the directions in which a hub or a sink replicates; see parseMode
}

export interface Target {
  icon: typeof Database;
  title: string;
  text: string; // the line below the title, such as an address
  sends: boolean; // the task sends data to the target
  receives: boolean; // the task receives data from the target
}

// ICONS holds the icons of targets, by Task.Target.Driver.
const ICONS: Record<string, typeof Database> = {
  Kafka: RadioTower,
  RabbitMQ: RadioTower,
  Elasticsearch: Search,
  Parquet: Files,
  Rookery: Network,
};

// urlHost returns only the host, because the rest of a URL may contain a token.
const urlHost = (url: string) => (URL.canParse(url) ? new URL(url).host : "");

// describeTarget returns the target of a task, or undefined if the task works only within its
// database. For a hub, sinks names the connected sinks, and is undefined until they are known.
export function describeTarget({ task, subscription }: Row, info?: TaskInfo, sinks?: string[]): Target | undefined {
  const outbound = { sends: true, receives: false };
  const { toSink, toHub } = parseMode(info?.Configuration?.Mode ?? info?.Mode);
  if (isSubscription(task)) {
    if (!subscription) return { icon: Cpu, title: "Workers", text: "", ...outbound };
    const { Webhook: webhook, Workers } = subscription;
    if (webhook) return { icon: Webhook, title: "Webhook", text: urlHost(webhook.Url), ...outbound };
    if (Workers.length === 0) return { icon: Unplug, title: "No worker", text: "", ...outbound };
    return { icon: Cpu, title: pluralize(Workers.length, "worker"), text: Workers.map((w) => w.Id).join(", "), ...outbound };
  }
  if (isBackup(task)) {
    const names = info?.BackupDestinations?.map((name) => (name === "Local" ? "Folder" : name)) ?? [];
    return { icon: Archive, title: joinWithAnd(names) || "Backup files", text: "", ...outbound };
  }
  if (task.Kind === "PullReplicationAsHub") {
    const title = !sinks ? "Sinks" : sinks.length ? pluralize(sinks.length, "sink") : "No sink";
    return { icon: sinks?.length === 0 ? Unplug : Network, title, text: sinks?.join(", ") ?? "", sends: toSink, receives: toHub };
  }
  if (!task.Target) return undefined;
  const { Driver, Location } = task.Target;
  // Turn "https://HOST/databases/NAME" into "NAME at HOST". The name of the database comes first,
  // because a narrow column cuts off the end of the text.
  const text = Location.replace(/^https?:\/\/(.*)\/databases\/(.*)$/, "$2 at $1");
  const target = { icon: ICONS[Driver ?? ""] ?? Database, title: Driver ?? "Unsupported", text };
  if (task.Kind === "PullReplicationAsSink") return { ...target, sends: toHub, receives: toSink };
  return task.Kind === "QueueSink" ? { ...target, sends: false, receives: true } : { ...target, ...outbound };
}

// describeTask returns the title of the task type with the collections or queues that the task
// reads, such as "SQL ETL of Orders and Companies".
export function describeTask({ task }: Row, info?: TaskInfo): string {
  const { title } = taskKind(task);
  const scripts: any[] = info?.Configuration?.Transforms ?? info?.Configuration?.Scripts ?? [];
  const sources = new Set<string>(scripts.flatMap((p) => (p.ApplyToAllDocuments ? "all documents" : (p.Collections ?? p.Queues ?? []))));
  return sources.size ? `${title} of ${joinWithAnd([...sources])}` : title;
}
