// Server state that the app shell shows in every view: the list of databases, and the statistics of
// the current database.

import { untrack } from "svelte";

import { get, isAborted, databasePath } from "./api";
import { refreshIdentity, isAuthenticated, isPlayground, session } from "./session.svelte";

const POLL_MS = 3000;

export interface Database {
  Name: string;
  Disabled: boolean;
  IsEncrypted: boolean;
  ConsistencyMode: "Available" | "Strict";
  LockMode: string;
  SurvivesNodeLoss: boolean; // a complete replica is left after the loss of any one node
  // tags of the nodes that hold a replica
  NodesTopology: { Members: string[]; Promotables: string[] };
  // LastProven is when a restore drill, which is a test restore of a backup, last succeeded.
  Backup: { HasSchedule: boolean; LastProven: string | null; Warning: string | null };
  DatabaseState?: string;
  // RestoredFrom is set if the database was restored from a backup. TasksOff is true from the end
  // of the restore until a user resumes the tasks of the database.
  RestoredFrom?: { Database: string; Time: string; TasksOff: boolean } | null;
}

export const isRestoring = (d: Database | undefined) => d?.DatabaseState === "RestoreInProgress";

// isOpen reports whether a database is serving requests.
export const isOpen = (d: Database | undefined) => !!d && !d.Disabled && !isRestoring(d);

// backupWarningLabel returns a short label for the server's warning about the backups of a
// database, or "" if there is no warning.
export function backupWarningLabel(d: Database | undefined): string {
  if (!d?.Backup.Warning || isRestoring(d)) return "";
  return !d.Backup.HasSchedule ? "No backup schedule" : d.Backup.LastProven ? "Backups need attention" : "No proven backup";
}

export interface DatabaseStats {
  CountOfDocuments: number;
  CountOfIndexes: number;
  Indexes: { Name: string; IsStale: boolean; State: string; Type: string }[];
  CountOfDocumentsConflicts: number;
  SizeOnDisk: { SizeInBytes: number };
  [property: string]: any;
}

export const server = $state({
  databases: null as Database[] | null, // null until the list is loaded
  reachable: true,
  node: "", // the tag of the node that serves the Studio, such as "A"
  version: "",
  production: false, // the node runs with Security.Production
});

export const findDatabase = (name: string) => server.databases?.find((d) => d.Name.toLowerCase() === name.toLowerCase());

// currentDatabase is the database that selectDatabase has selected. collections maps the name of
// each collection to its number of documents.
export const currentDatabase = $state({ name: "", stats: null as DatabaseStats | null, collections: {} as Record<string, number> });

let timer: ReturnType<typeof setTimeout> | undefined;
let controller: AbortController | undefined;

export async function refreshDatabases() {
  const { Databases } = await get<{ Databases: Database[] }>("databases");
  server.databases = Databases.sort((a, b) => a.Name.localeCompare(b.Name));
}

async function refreshServer() {
  const { NodeTag, Version } = await get("");
  // A node in production mode has no address without authentication.
  server.production = isAuthenticated() && (await get("cluster/node-info")).Production;
  [server.node, server.version] = [NodeTag, Version];
}

// refreshState reloads the server state now, and keeps polling while the page is visible.
export async function refreshState() {
  clearTimeout(timer);
  controller?.abort();
  const { signal } = (controller = new AbortController());
  try {
    // Permissions can change while the page is open, and a playground can restart. The state is
    // read untracked, because an effect that calls this function must not depend on the state that
    // it changes.
    if (untrack(() => server.databases && (isAuthenticated() || isPlayground()) && session.authError === null)) await refreshIdentity();
    await Promise.all([refreshDatabases(), server.version ? null : refreshServer()]);
    const { name } = currentDatabase;
    if (isOpen(findDatabase(name))) {
      const [stats, collections] = await Promise.all([
        get<DatabaseStats>(databasePath(name, "stats"), { signal }),
        get(databasePath(name, "collections/stats"), { signal }),
      ]);
      if (currentDatabase.name === name) [currentDatabase.stats, currentDatabase.collections] = [stats, collections.Collections];
    }
    server.reachable = true;
  } catch (e) {
    if (isAborted(e)) return;
    // fetch throws TypeError if the server is unreachable
    server.reachable = !(e instanceof TypeError);
  }
  if (signal.aborted) return;
  clearTimeout(timer);
  timer = setTimeout(refreshState, POLL_MS);
}

document.addEventListener("visibilitychange", () => {
  if (document.hidden) clearTimeout(timer);
  else if (session.me) void refreshState();
});

// selectDatabase sets the database whose statistics are shown. An empty name selects none.
export function selectDatabase(name: string) {
  if (currentDatabase.name === name) return;
  Object.assign(currentDatabase, { name, stats: null, collections: {} });
  void refreshState();
}
