// Counts the tasks of the current database that need attention, for the badge in the menu.

import { get, of } from "../../lib/api";
import { isSubscription, withStandings, type TaskList } from "./tasks";

// long, because the server measures the lag of every task for each response
const PAUSE_MS = 15_000;

// The tasks view also sets the count, because it polls more often.
export const attention = $state({ count: 0 });

let lookNow: (() => unknown) | undefined;

// recount refreshes the count at once. A view calls it when it sees its task change.
export const recount = () => void lookNow?.();

// watchAttention keeps the count up to date until the returned function is called.
export function watchAttention(database: string): () => void {
  const stop = new AbortController();
  const { signal } = stop;

  async function look() {
    const { Tasks } = await get<TaskList>(of(database, "tasks/status"), { signal });
    const subscriptions = Tasks.some(isSubscription) ? (await get(of(database, "subscriptions/status"), { signal })).Results : [];
    attention.count = withStandings(Tasks, subscriptions).filter((r) => r.urgency).length;
  }

  // App reports when the server is unreachable
  const tick = () => document.hidden || look().catch(() => {});
  const timer = setInterval(tick, PAUSE_MS);
  lookNow = tick;
  void tick();
  return () => {
    clearInterval(timer);
    stop.abort();
    lookNow = undefined;
    attention.count = 0;
  };
}
