// The sections of the Studio. The menu has one entry for each, and shows its views as tabs.

import Activity from "@lucide/svelte/icons/activity";
import Archive from "@lucide/svelte/icons/archive";
import ArrowDownUp from "@lucide/svelte/icons/arrow-down-up";
import Database from "@lucide/svelte/icons/database";
import FileText from "@lucide/svelte/icons/file-text";
import Gauge from "@lucide/svelte/icons/gauge";
import KeyRound from "@lucide/svelte/icons/key-round";
import Layers from "@lucide/svelte/icons/layers";
import Server from "@lucide/svelte/icons/server";
import Settings from "@lucide/svelte/icons/settings";
import Search from "@lucide/svelte/icons/text-search";
import Workflow from "@lucide/svelte/icons/workflow";

import { link } from "./lib/router.svelte";
import { isViewAvailable, views, type View } from "./views";

export interface Section {
  title: string;
  icon: typeof Database;
  paths: string[]; // the paths of the tabs, in order
}

export const DATABASE_SECTIONS: Section[] = [
  { title: "Overview", icon: Gauge, paths: ["overview", "statistics", "replicas"] },
  { title: "Documents", icon: FileText, paths: ["documents", "schema", "conflicts", "revisions-bin", "compare-exchange", "identities"] },
  { title: "Query", icon: Search, paths: ["query", "patch"] },
  { title: "Indexes", icon: Layers, paths: ["indexes", "index-performance", "map-reduce", "analyzers"] },
  { title: "Import & export", icon: ArrowDownUp, paths: ["import", "export"] },
  { title: "Tasks", icon: Workflow, paths: ["tasks", "subscriptions", "operations", "connection-strings", "definitions"] },
  { title: "Backups", icon: Archive, paths: ["backups"] },
  {
    title: "Diagnostics",
    icon: Activity,
    paths: ["io", "running-queries", "query-statistics", "storage", "metrics", "memory", "traffic", "logs", "debug-package"],
  },
  { title: "Settings", icon: Settings, paths: ["settings", "keeping", "time-series", "compression", "unique-fields", "schema-validation"] },
];

export const SERVER_SECTIONS: Section[] = [
  { title: "Databases", icon: Database, paths: ["databases"] },
  { title: "Cluster", icon: Server, paths: ["cluster", "observer", "events"] },
  { title: "Access", icon: KeyRound, paths: ["access", "audit", "authority"] },
];

// findSection returns the section that has view, or its parent, as a tab.
export const findSection = (view: View | undefined) =>
  view && [...DATABASE_SECTIONS, ...SERVER_SECTIONS].find((section) => section.paths.includes(view.parentPath ?? view.path));

// availableTabs returns the tabs of a section that the user may open, with server-level views last.
export const availableTabs = (section: Section, database: string) =>
  section.paths
    .flatMap((path) => views.filter((view) => view.path === path && isViewAvailable(view, database)))
    .sort((a, b) => Number(a.of === "server") - Number(b.of === "server"));

// viewLink returns the URL of a view, in the given database unless it is a server-level view.
export const viewLink = (view: View, database: string) => link(view.path, {}, view.of === "server" ? "" : database);
