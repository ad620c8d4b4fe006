// The alerts of the cluster that the user may see, kept up to date by live feeds.

import { databasePath, post, type QueryParams } from "./api";
import { openFeed } from "./live";
import { notifyError } from "./notifications.svelte";
import { isPlayground, may } from "./session.svelte";
import { isOpen, server } from "./state.svelte";

const FEEDS_MAX = 5; // each feed takes one of the server's WebSockets
const SEVERITIES = ["critical", "warning", "hint"] as const;

export interface Alert {
  Id: string;
  Name: string;
  Severity: (typeof SEVERITIES)[number];
  Node: string;
  Database: string; // empty for an alert about a node or the cluster
  Since: string;
  Text: string;
  Cure: string; // commands are in backquotes
  Dismissed: boolean;
  PostponedUntil: string | null;
  CausedBy?: string; // the ID of the alert that explains this one
  Examples?: { Key: string; Text: string }[];
}

interface AlertList {
  Results: Alert[]; // each cause is followed by its effects
  Omitted?: number;
}

const isSilenced = (alert: Alert) => alert.Dismissed || !!alert.PostponedUntil;

class Alerts {
  // The last message of each feed, by path.
  feeds = $state.raw<Record<string, AlertList & { disconnected?: boolean }>>({});

  all = $derived(Object.values(this.feeds).flatMap((feed) => feed.Results));
  active = $derived(this.all.filter((alert) => !isSilenced(alert)));
  silenced = $derived(this.all.filter(isSilenced));
  omitted = $derived(Object.values(this.feeds).reduce((sum, feed) => sum + (feed.Omitted ?? 0), 0));
  disconnected = $derived(Object.values(this.feeds).some((feed) => feed.disconnected));
  highestSeverity = $derived(SEVERITIES.find((severity) => this.active.some((alert) => alert.Severity === severity)));
}

export const alerts = new Alerts();

const alertsPath = (database: string, rest: string) =>
  may("operator") ? `admin/alerts/${rest}` : databasePath(database, `alerts/${rest}`);

// alertFeeds returns the paths of the feeds to watch. Operators see the whole cluster. Other users
// see the given database or, if that is empty, their first databases.
export function alertFeeds(database: string): string[] {
  if (isPlayground()) return [];
  if (may("operator")) return [alertsPath("", "live")];
  return (server.databases ?? [])
    .filter((d) => isOpen(d) && may("read", d.Name) && d.NodesTopology.Members.includes(server.node))
    .filter((d) => !database || d.Name.toLowerCase() === database.toLowerCase())
    .slice(0, FEEDS_MAX)
    .map((d) => alertsPath(d.Name, "live"));
}

// watchAlerts fills `alerts` from the feeds until the returned function is called.
export function watchAlerts(paths: string[]): () => void {
  const feeds = paths.map((path) =>
    openFeed<AlertList>(path, {
      onMessage: (list) => (alerts.feeds = { ...alerts.feeds, [path]: list }),
      onClose: () => (alerts.feeds = { ...alerts.feeds, [path]: { Results: [], ...alerts.feeds[path], disconnected: true } }),
    }),
  );
  return () => {
    for (const feed of feeds) feed.close();
    alerts.feeds = {};
  };
}

// maySilence reports whether the user may dismiss or postpone an alert, which affects all users.
export const maySilence = (alert: Alert) => may("admin", alert.Database);

// The feed delivers the result of a change.
const change = (alert: Alert, action: string, query: QueryParams) =>
  post(alertsPath(alert.Database, action), { query: { id: alert.Id, ...query } }).catch((e) =>
    notifyError(e, `Couldn't change ${alert.Name}`),
  );

export const dismissAlert = (alert: Alert) => change(alert, "dismiss", {});
export const dismissAlertForever = (alert: Alert) => change(alert, "dismiss", { forever: true });
export const postponeAlert = (alert: Alert, seconds: number) => change(alert, "postpone", { seconds });
export const restoreAlert = (alert: Alert) => postponeAlert(alert, 0);
