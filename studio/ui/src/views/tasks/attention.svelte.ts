// Counts the tasks of the current database that need attention, for the badge in the menu. A task
// needs attention if it is failing, is halted or has dead letters (see TaskHealth.urgency).

import { get, databasePath } from "../../lib/api";
import { isSubscription, withHealth, type TaskList } from "./tasks";

// The interval is long, because the server measures the lag of every task for each response.
const POLL_MS = 15_000;

// taskAlerts holds the count. Tasks.svelte sets it too, because that view polls more often than
// watchTaskAlerts and so has a more recent value.
export const taskAlerts = $state({ count: 0 });

let refreshNow: (() => unknown) | undefined; // set while watchTaskAlerts is active

// refreshTaskAlerts refreshes the count at once. TaskLayout calls it when the urgency of the open
// task changes.
export const refreshTaskAlerts = () => void refreshNow?.();

// watchTaskAlerts keeps the count up to date until the returned function is called.
export function watchTaskAlerts(database: string): () => void {
  const controller = new AbortController();
  const { signal } = controller;

  async function load() {
    const { Tasks } = await get<TaskList>(databasePath(database, "tasks/status"), { signal });
    const subscriptions = Tasks.some(isSubscription) ? (await get(databasePath(database, "subscriptions/status"), { signal })).Results : [];
    taskAlerts.count = withHealth(Tasks, subscriptions).filter((r) => r.urgency).length;
  }

  // Nothing is loaded while the browser tab is hidden. Errors are ignored, because App.svelte
  // already reports an unreachable server.
  const tick = () => document.hidden || load().catch(() => {});
  const timer = setInterval(tick, POLL_MS);
  refreshNow = tick;
  void tick();
  return () => {
    clearInterval(timer);
    controller.abort();
    refreshNow = undefined;
    taskAlerts.count = 0;
  };
}
