// The table of all views of the Studio. Start reading here: the menu, the search and the router are
// built from it.

import type { Component } from "svelte";

import Archive from "@lucide/svelte/icons/archive";
import CalendarClock from "@lucide/svelte/icons/calendar-clock";
import Layers from "@lucide/svelte/icons/layers";
import Search from "@lucide/svelte/icons/text-search";
import Activity from "@lucide/svelte/icons/activity";
import ChartGantt from "@lucide/svelte/icons/chart-gantt";
import Database from "@lucide/svelte/icons/database";
import ArrowLeftRight from "@lucide/svelte/icons/arrow-left-right";
import FileText from "@lucide/svelte/icons/file-text";
import Gauge from "@lucide/svelte/icons/gauge";
import GitMerge from "@lucide/svelte/icons/git-merge";
import HardDrive from "@lucide/svelte/icons/hard-drive";
import Hash from "@lucide/svelte/icons/hash";
import History from "@lucide/svelte/icons/history";
import ChartColumn from "@lucide/svelte/icons/chart-column";
import Download from "@lucide/svelte/icons/download";
import ListChecks from "@lucide/svelte/icons/list-checks";
import ListTree from "@lucide/svelte/icons/list-tree";
import Settings from "@lucide/svelte/icons/settings";
import Upload from "@lucide/svelte/icons/upload";
import Wand from "@lucide/svelte/icons/wand-sparkles";
import Server from "@lucide/svelte/icons/server";
import Network from "@lucide/svelte/icons/network";
import MemoryStick from "@lucide/svelte/icons/memory-stick";
import Package from "@lucide/svelte/icons/package";
import Radio from "@lucide/svelte/icons/radio";
import ScrollText from "@lucide/svelte/icons/scroll-text";
import Timer from "@lucide/svelte/icons/timer";
import Copy from "@lucide/svelte/icons/copy";
import Workflow from "@lucide/svelte/icons/workflow";
import Rss from "@lucide/svelte/icons/rss";
import KeyRound from "@lucide/svelte/icons/key-round";
import ChartLine from "@lucide/svelte/icons/chart-line";
import Shrink from "@lucide/svelte/icons/shrink";
import WholeWord from "@lucide/svelte/icons/whole-word";

import { may, type Permission } from "./lib/session.svelte";

type Icon = typeof Database;

// groups lists the sections of the menu in order, by their headings. The first section has no
// heading. A section is shown only if it has a view to offer; see isOffered. Server-level views are
// offered whether or not a database is open.
export const groups = ["", "Documents", "Indexes", "Data", "Database", "Diagnostics", "Server"] as const;

export interface View {
  path: string; // the path in the URL; in a database view it follows the database name
  title: string;
  // The scope of the view. "both" applies to the current database, or to the server if no database
  // is open.
  of: "server" | "database" | "both";
  // The permission required to open the view. If no database is open, "read", "write" and "admin"
  // apply to the whole server, and so require an operator.
  needs: Permission;
  // The section of the menu that lists the view. A view that has no group is not in the menu, and
  // is reached from other views. The group "" is the first section.
  group?: (typeof groups)[number];
  parentPath?: string; // for a view without a group, the path of the menu entry to highlight
  icon?: Icon;
  keywords?: string; // extra search keywords
  help: string; // the page in docs, with an optional anchor: "backup.md#restore"
  load: () => Promise<{ default: Component }>;
}

// withEditor starts loading CodeMirror in parallel with the module of a view, and returns view
// unchanged. It is for views that show an editor as soon as they open.
function withEditor<T>(view: Promise<T>): Promise<T> {
  import("./editor/CodeMirror.svelte").catch(() => {}); // Editor retries, and reports any error
  return view;
}

export const views: View[] = [
  {
    path: "overview",
    title: "Overview",
    of: "database",
    needs: "read",
    group: "",
    icon: Gauge,
    keywords: "dashboard live charts requests writes indexing size",
    help: "studio.md#overview",
    load: () => import("./views/overview/Overview.svelte"),
  },
  {
    path: "documents",
    title: "Documents",
    of: "database",
    needs: "read",
    group: "Documents",
    icon: FileText,
    keywords: "collections table list filter sort export csv json delete",
    help: "studio-documents.md",
    load: () => import("./views/documents/Documents.svelte"),
  },
  {
    path: "document",
    title: "Document",
    of: "database",
    needs: "read",
    parentPath: "documents",
    help: "studio.md#document",
    load: () => withEditor(import("./views/document/Document.svelte")),
  },
  {
    path: "query",
    title: "Query",
    of: "database",
    needs: "read",
    group: "Documents",
    icon: Search,
    keywords: "rql search select facets map timings explain samples code",
    help: "rql.md",
    load: () => withEditor(import("./views/query/Query.svelte")),
  },
  {
    path: "schema",
    title: "Schema",
    of: "database",
    needs: "read",
    group: "Documents",
    icon: ListTree,
    keywords: "fields types columns structure collection examples mixed",
    help: "studio-documents.md#schema",
    load: () => import("./views/schema/Schema.svelte"),
  },
  {
    path: "conflicts",
    title: "Conflicts",
    of: "database",
    needs: "read",
    group: "Documents",
    icon: GitMerge,
    keywords: "versions resolve merge",
    help: "conflicts.md",
    load: () => import("./views/conflicts/Conflicts.svelte"),
  },
  {
    path: "revisions-bin",
    title: "Revisions bin",
    of: "database",
    needs: "read",
    group: "Documents",
    icon: History,
    keywords: "deleted documents restore",
    help: "studio.md#revisions-bin",
    load: () => import("./views/documents/RevisionsBin.svelte"),
  },
  {
    path: "compare-exchange",
    title: "Compare-exchange",
    of: "database",
    needs: "read",
    group: "Documents",
    icon: ArrowLeftRight,
    keywords: "cmpxchg cluster values atomic guards",
    help: "studio.md#compare-exchange",
    load: () => import("./views/cluster-values/CompareExchange.svelte"),
  },
  {
    path: "identities",
    title: "Identities",
    of: "database",
    needs: "read",
    group: "Documents",
    icon: Hash,
    keywords: "ids numbers",
    help: "studio.md#identities",
    load: () => import("./views/cluster-values/Identities.svelte"),
  },
  {
    path: "indexes",
    title: "Indexes",
    of: "database",
    needs: "read",
    group: "Indexes",
    icon: Layers,
    keywords: "stale progress reset pause lock priority",
    help: "studio.md#indexes",
    load: () => import("./views/indexes/Indexes.svelte"),
  },
  {
    path: "index",
    title: "Index",
    of: "database",
    needs: "read",
    parentPath: "indexes",
    keywords: "new definition map reduce fields",
    help: "definitions.md",
    load: () => withEditor(import("./views/indexes/Index.svelte")),
  },
  {
    path: "terms",
    title: "Index terms",
    of: "database",
    needs: "read",
    parentPath: "indexes",
    help: "guides/indexing.md#terms-what-an-index-contains",
    load: () => import("./views/indexes/Terms.svelte"),
  },
  {
    path: "index-errors",
    title: "Indexing errors",
    of: "database",
    needs: "read",
    parentPath: "indexes",
    keywords: "failed",
    help: "studio.md#indexing-errors",
    load: () => import("./views/indexes/IndexErrors.svelte"),
  },
  {
    path: "index-performance",
    title: "Indexing performance",
    of: "database",
    needs: "read",
    group: "Indexes",
    icon: ChartGantt,
    keywords: "batches slow speed timeline steps",
    help: "studio.md#indexing-performance",
    load: () => import("./views/index-performance/IndexPerformance.svelte"),
  },
  {
    path: "map-reduce",
    title: "Map-reduce",
    of: "database",
    needs: "read",
    group: "Indexes",
    icon: Network,
    keywords: "results groups tree rows partial",
    help: "studio.md#map-reduce",
    load: () => import("./views/map-reduce/MapReduce.svelte"),
  },
  {
    path: "analyzers",
    title: "Analyzers",
    of: "database",
    needs: "read",
    group: "Indexes",
    icon: WholeWord,
    keywords: "full-text search tokenizer filters stemming stop words terms",
    help: "studio.md#analyzers",
    load: () => import("./views/analyzers/Analyzers.svelte"),
  },
  {
    path: "analyzer",
    title: "Analyzer",
    of: "database",
    needs: "read",
    parentPath: "analyzers",
    help: "definitions.md#analyzers",
    load: () => withEditor(import("./views/analyzers/Analyzer.svelte")),
  },
  {
    path: "patch",
    title: "Patch",
    of: "database",
    needs: "write",
    group: "Data",
    icon: Wand,
    keywords: "update script javascript change many",
    help: "patching.md",
    load: () => withEditor(import("./views/patch/Patch.svelte")),
  },
  {
    path: "import",
    title: "Import",
    of: "database",
    needs: "admin",
    group: "Data",
    icon: Upload,
    keywords: "dump csv json lines file restore load",
    help: "import.md",
    load: () => import("./views/transfer/Import.svelte"),
  },
  {
    path: "export",
    title: "Export",
    of: "database",
    needs: "read",
    group: "Data",
    icon: Download,
    keywords: "dump csv json lines file download",
    help: "studio.md#import-and-export",
    load: () => import("./views/transfer/Export.svelte"),
  },
  {
    path: "subscriptions",
    title: "Subscriptions",
    of: "database",
    needs: "read",
    group: "Data",
    icon: Rss,
    keywords: "workers queues webhooks dead letters retries lag feed consumers",
    help: "studio-subscriptions.md",
    load: () => import("./views/subscriptions/Subscriptions.svelte"),
  },
  {
    path: "subscription",
    title: "Subscription",
    of: "database",
    needs: "read",
    parentPath: "subscriptions",
    help: "studio-subscriptions.md#lag-and-rate",
    load: () => import("./views/subscriptions/Subscription.svelte"),
  },
  {
    path: "subscription-editor",
    title: "Subscription editor",
    of: "database",
    needs: "write",
    parentPath: "subscriptions",
    help: "subscriptions.md#creating-and-changing",
    load: () => withEditor(import("./views/subscriptions/EditSubscription.svelte")),
  },
  {
    path: "tasks",
    title: "Tasks",
    of: "both",
    needs: "read",
    group: "Data",
    icon: Workflow,
    keywords: "owner background expiration refresh pause restart preferred node etl queue sink external replication hub lag",
    help: "studio-tasks.md",
    load: () => import("./views/tasks/Tasks.svelte"),
  },
  {
    path: "etl",
    title: "ETL",
    of: "database",
    needs: "read",
    parentPath: "tasks",
    help: "studio-tasks.md#etl",
    load: () => withEditor(import("./views/etl/Etl.svelte")),
  },
  {
    path: "queue-sink",
    title: "Queue sink",
    of: "database",
    needs: "read",
    parentPath: "tasks",
    help: "studio-tasks.md#queue-sinks",
    load: () => withEditor(import("./views/queue-sink/QueueSink.svelte")),
  },
  {
    path: "replication",
    title: "Replication",
    of: "database",
    needs: "read",
    parentPath: "tasks",
    help: "studio-tasks.md#replication",
    load: () => import("./views/replication/Replication.svelte"),
  },
  {
    path: "connection-strings",
    title: "Connection strings",
    of: "database",
    needs: "admin",
    parentPath: "tasks",
    keywords: "postgresql mysql sql server kafka rabbitmq elasticsearch parquet credentials",
    help: "studio-tasks.md#connection-strings",
    load: () => import("./views/connections/Connections.svelte"),
  },
  {
    path: "definitions",
    title: "Definitions",
    of: "database",
    needs: "admin",
    parentPath: "tasks",
    keywords: "environments production deploy diff apply version control",
    help: "studio-tasks.md#definitions",
    load: () => import("./views/definitions/Definitions.svelte"),
  },
  {
    path: "operations",
    title: "Operations",
    of: "both",
    needs: "read",
    group: "Data",
    icon: ListChecks,
    keywords: "running progress cancel long work",
    help: "studio.md#operations",
    load: () => import("./views/operations/Operations.svelte"),
  },
  {
    path: "statistics",
    title: "Statistics",
    of: "database",
    needs: "read",
    group: "Database",
    icon: ChartColumn,
    keywords: "counts sizes change vector transactions stats",
    help: "studio.md#statistics",
    load: () => import("./views/statistics/Statistics.svelte"),
  },
  {
    path: "backups",
    title: "Backups",
    of: "database",
    needs: "admin",
    group: "Database",
    icon: Archive,
    keywords: "restore point in time recover schedule snapshot drill verify retention s3 azure sftp",
    help: "studio-backups.md",
    load: () => import("./views/backups/Backups.svelte"),
  },
  {
    path: "backup-schedule",
    title: "Backup schedule",
    of: "both",
    needs: "admin",
    parentPath: "backups",
    help: "studio-backups.md#schedules",
    load: () => import("./views/backups/EditSchedule.svelte"),
  },
  {
    path: "replicas",
    title: "Replicas",
    of: "database",
    needs: "operator",
    group: "Database",
    icon: Copy,
    keywords: "group topology members promotable rehab mentor replication factor lag dynamic distribution",
    help: "studio-cluster.md#replicas",
    load: () => import("./views/cluster/Replicas.svelte"),
  },
  {
    path: "keeping",
    title: "Revisions & expiration",
    of: "database",
    needs: "read",
    group: "Database",
    icon: CalendarClock,
    keywords: "configuration expiry refresh retention history delete",
    help: "studio.md#revisions-and-expiration",
    load: () => import("./views/revisions-expiration/RevisionsAndExpiration.svelte"),
  },
  {
    path: "time-series",
    title: "Time series",
    of: "database",
    needs: "read",
    group: "Database",
    icon: ChartLine,
    keywords: "policies retention rollups named values configuration",
    help: "studio.md#time-series",
    load: () => import("./views/time-series/TimeSeries.svelte"),
  },
  {
    path: "compression",
    title: "Compression",
    of: "database",
    needs: "read",
    group: "Database",
    icon: Shrink,
    keywords: "documents dictionaries disk space size configuration",
    help: "studio.md#compression",
    load: () => import("./views/compression/Compression.svelte"),
  },
  {
    path: "settings",
    title: "Settings",
    of: "database",
    needs: "admin",
    group: "Database",
    icon: Settings,
    keywords: "configuration options",
    help: "settings.md",
    load: () => import("./views/settings/Settings.svelte"),
  },
  {
    path: "io",
    title: "Disk I/O",
    of: "both",
    needs: "read",
    group: "Diagnostics",
    icon: Activity,
    keywords: "journal flush sync writes timeline slow",
    help: "studio.md#disk-io",
    load: () => import("./views/io/IO.svelte"),
  },
  {
    path: "running-queries",
    title: "Running queries",
    of: "both",
    needs: "read",
    group: "Diagnostics",
    icon: Timer,
    keywords: "slow kill now",
    help: "studio.md#running-queries",
    load: () => import("./views/running-queries/RunningQueries.svelte"),
  },
  {
    path: "storage",
    title: "Storage",
    of: "both",
    needs: "read",
    group: "Diagnostics",
    icon: HardDrive,
    keywords: "disk space size report pages free tables trees journals",
    help: "studio.md#storage",
    load: () => import("./views/storage/Storage.svelte"),
  },
  {
    path: "memory",
    title: "Memory",
    of: "both",
    needs: "operator",
    group: "Diagnostics",
    icon: MemoryStick,
    keywords: "processor cpu goroutines garbage collection heap",
    help: "studio.md#memory",
    load: () => import("./views/memory/Memory.svelte"),
  },
  {
    path: "traffic",
    title: "Traffic watch",
    of: "both",
    needs: "operator",
    group: "Diagnostics",
    icon: Radio,
    keywords: "requests http watch slow failed rates",
    help: "studio.md#traffic-watch",
    load: () => import("./views/traffic/Traffic.svelte"),
  },
  {
    path: "logs",
    title: "Logs",
    of: "both",
    needs: "operator",
    group: "Diagnostics",
    icon: ScrollText,
    keywords: "logs errors warnings messages download level",
    help: "studio.md#logs",
    load: () => import("./views/logs/Logs.svelte"),
  },
  {
    path: "debug-package",
    title: "Debug package",
    of: "both",
    needs: "admin",
    group: "Diagnostics",
    icon: Package,
    keywords: "support help trouble archive zip download",
    help: "studio.md#debug-package",
    load: () => import("./views/debug-package/DebugPackage.svelte"),
  },
  {
    path: "cluster",
    title: "Cluster",
    of: "server",
    needs: "operator",
    group: "Server",
    icon: Server,
    keywords: "nodes members leader replication lag join add remove topology drain upgrade",
    help: "studio-cluster.md",
    load: () => import("./views/cluster/Cluster.svelte"),
  },
  {
    path: "observer",
    title: "Observer",
    of: "server",
    needs: "operator",
    parentPath: "cluster",
    keywords: "cluster decisions suspend resume rehab replace",
    help: "observer.md",
    load: () => import("./views/cluster/Observer.svelte"),
  },
  {
    path: "events",
    title: "Events",
    of: "server",
    needs: "operator",
    parentPath: "cluster",
    keywords: "cluster log history elections joins refusals",
    help: "events.md",
    load: () => import("./views/cluster/Events.svelte"),
  },
  {
    path: "databases",
    title: "Databases",
    of: "server",
    needs: "user",
    group: "Server",
    icon: Database,
    keywords: "create delete new",
    help: "studio.md#databases",
    load: () => import("./views/databases/Databases.svelte"),
  },
  {
    path: "backups",
    title: "Server backups",
    of: "server",
    needs: "operator",
    group: "Server",
    icon: Archive,
    keywords: "server-wide schedules all databases proven",
    help: "studio-backups.md",
    load: () => import("./views/backups/ServerBackups.svelte"),
  },
  {
    path: "restore",
    title: "Restore from a backup",
    of: "server",
    needs: "operator",
    parentPath: "backups",
    keywords: "backup recover disaster bucket folder s3 azure sftp",
    help: "backup.md#restore",
    load: () => import("./views/backups/RestoreFromTarget.svelte"),
  },
  {
    path: "access",
    title: "Access",
    of: "server",
    needs: "operator",
    group: "Server",
    icon: KeyRound,
    keywords: "security users permissions certificates api keys join tokens revoke tls",
    help: "security.md#users-and-permissions",
    load: () => import("./views/access/Access.svelte"),
  },
  {
    path: "audit",
    title: "Audit log",
    of: "server",
    needs: "operator",
    parentPath: "access",
    keywords: "security refused sign-in login verify",
    help: "security.md#audit-log",
    load: () => import("./views/access/Access.svelte"),
  },
  {
    path: "authority",
    title: "Certificate authority",
    of: "server",
    needs: "operator",
    parentPath: "access",
    keywords: "security ca node certificates rotate renew tls",
    help: "security.md#replace-the-ca",
    load: () => import("./views/access/Access.svelte"),
  },
  {
    path: "settings",
    title: "Server settings",
    of: "server",
    needs: "operator",
    group: "Server",
    icon: Settings,
    keywords: "configuration options environment",
    help: "settings.md",
    load: () => import("./views/settings/Settings.svelte"),
  },
  {
    path: "manual",
    title: "Manual",
    of: "both",
    needs: "user",
    keywords: "help documentation docs guides reference",
    help: "studio.md",
    load: () => import("./views/manual/Manual.svelte"),
  },
];

// isInScope reports whether a view exists for a database, or for the server if database is empty.
export const isInScope = (view: View, database: string) => view.of === "both" || view.of === (database ? "database" : "server");

// isOffered reports whether the menu and the search list a view while the given database is open.
// An empty name means that none is open.
export const isOffered = (view: View, database: string) => (view.of !== "database" || database !== "") && may(view.needs, database);

// findView returns the view for a route. A database view and a server-level view can have the same
// path, as "backups" and "settings" do.
export const findView = (path: string, database: string) => views.find((view) => view.path === path && isInScope(view, database));
