// Counts the tasks of the current database that need attention, for the badge in the menu.

import { get, databasePath } from "../../lib/api";
import { isSubscription, withHealth, type TaskList } from "./tasks";

// The interval is long, because the server measures the lag of every task for each response.
const POLL_MS = 15_000;

// The tasks view also sets the count, because it polls more often.
export const attention = $state({ count: 0 });

let refreshNow: (() => unknown) | undefined;

// refreshAttention refreshes the count at once. A view calls it when it sees its task change.
export const refreshAttention = () => void refreshNow?.();

// watchAttention keeps the count up to date until the returned function is called.
export function watchAttention(database: string): () => void {
  const controller = new AbortController();
  const { signal } = controller;

  async function load() {
    const { Tasks } = await get<TaskList>(databasePath(database, "tasks/status"), { signal });
    const subscriptions = Tasks.some(isSubscription) ? (await get(databasePath(database, "subscriptions/status"), { signal })).Results : [];
    attention.count = withHealth(Tasks, subscriptions).filter((r) => r.urgency).length;
  }

  // Errors are ignored, because App reports an unreachable server.
  const tick = () => document.hidden || load().catch(() => {});
  const timer = setInterval(tick, POLL_MS);
  refreshNow = tick;
  void tick();
  return () => {
    clearInterval(timer);
    controller.abort();
    refreshNow = undefined;
    attention.count = 0;
  };
}
