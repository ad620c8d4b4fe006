// The task types, with the title and the view of each. The API calls the type of a task its Kind.

import Archive from "@lucide/svelte/icons/archive";
import ArrowLeftRight from "@lucide/svelte/icons/arrow-left-right";
import CalendarClock from "@lucide/svelte/icons/calendar-clock";
import Inbox from "@lucide/svelte/icons/inbox";
import Rss from "@lucide/svelte/icons/rss";
import Send from "@lucide/svelte/icons/send";

import { link } from "../../lib/router.svelte";
import { may, type Permission } from "../../lib/session.svelte";
import type { Task } from "./tasks";

// GROUPS are the categories by which the task list can be filtered. Maintenance holds the tasks
// that the server derives from a database's configuration, such as expiration.
export const GROUPS = ["ETL", "Queue sinks", "Replication", "Subscriptions", "Backups", "Maintenance"] as const;

export interface TaskKind {
  title: string;
  group: (typeof GROUPS)[number];
  icon: typeof Send;
  view: string; // the path of the view that shows such a task, or "" if there is none
  needs?: Permission; // the permission required to open the view, if more than "read"
  connection?: string; // the type of connection string that such a task uses, if any
  description?: string; // shown by "New task", which offers only the types that have one
}

const etl = (title: string, connection: string, description: string): TaskKind => ({
  title,
  group: "ETL",
  icon: Send,
  view: "etl",
  connection,
  description,
});
const replication = (title: string, description: string, connection?: string): TaskKind => ({
  title,
  group: "Replication",
  icon: ArrowLeftRight,
  view: "replication",
  connection,
  description,
});
const maintenance = (title: string, view: string): TaskKind => ({ title, group: "Maintenance", icon: CalendarClock, view });

// TASK_KINDS holds the task types by Task.Kind. "keeping" is the path of the view for revisions and
// expiration.
export const TASK_KINDS: Record<string, TaskKind> = {
  RavenEtl: etl("Database ETL", "Raven", "Documents in another Rookery or RavenDB database"),
  SqlEtl: etl("SQL ETL", "Sql", "Rows in PostgreSQL, MySQL, MariaDB or SQL Server"),
  OlapEtl: etl("Parquet ETL", "Olap", "Files in a folder, S3, Azure or SFTP, on a schedule"),
  ElasticSearchEtl: etl("Elasticsearch ETL", "ElasticSearch", "Documents in Elasticsearch or OpenSearch"),
  QueueEtl: etl("Queue ETL", "Queue", "Messages to Kafka or RabbitMQ"),
  EmbeddingsGeneration: etl("Embeddings", "Ai", "Vectors for semantic search, from Ollama or OpenAI"),
  QueueSink: {
    title: "Queue sink",
    group: "Queue sinks",
    icon: Inbox,
    view: "queue-sink",
    connection: "Queue",
    description: "Documents from the messages of Kafka or RabbitMQ",
  },
  Replication: replication("External replication", "Sends every change to another cluster, with a delay if you want", "Raven"),
  PullReplicationAsHub: replication("Replication hub", "Accepts connections from sinks, with filters by document ID"),
  PullReplicationAsSink: replication("Replication sink", "Connects to a hub, also from behind a firewall", "Raven"),
  Subscription: {
    title: "Subscription",
    group: "Subscriptions",
    icon: Rss,
    view: "subscription",
    description: "Changes for your workers, or for a webhook",
  },
  Backup: {
    title: "Backup",
    group: "Backups",
    icon: Archive,
    view: "backups",
    needs: "admin",
    description: "Scheduled or continuous backups",
  },
  Expiration: maintenance("Deletes expired documents", "keeping"),
  Refresh: maintenance("Updates documents that are due", "keeping"),
  DataArchival: maintenance("Archives documents that are due", "keeping"),
  TimeSeriesPolicies: maintenance("Rolls up time series", "time-series"),
  ConflictResolution: maintenance("Resolves conflicts by script", "conflicts"),
};

// taskKind returns the type of a task, which it looks up by Kind and then by Name. A task of an
// unknown type is treated as a maintenance task without a view.
export const taskKind = (t: Task): TaskKind => TASK_KINDS[t.Kind] ?? TASK_KINDS[t.Name] ?? maintenance(t.Kind, "");

// taskLink returns the URL of a task's view, or "" if there is none that the user may open.
export function taskLink(t: Task, tab = ""): string {
  const { view, group, needs = "read" } = taskKind(t);
  if (!view || !may(needs, t.Database)) return "";
  if (group === "Maintenance" || group === "Backups") return link(view, {}, t.Database);
  return link(view, group === "Subscriptions" ? { name: t.Name } : { type: t.Kind, name: t.Name, tab }, t.Database);
}
