// How many tasks of the open database need attention, for the menu.

import { get, of } from "../../lib/api";
import { isSubscription, withStandings, type TaskList } from "./tasks";

const PAUSE_MS = 15_000; // the server measures the lag of every task for each answer

// The map of tasks sets it too, as it knows sooner.
export const attention = $state({ count: 0 });

let lookNow: (() => unknown) | undefined;

// recount is for a page that has seen its task change.
export const recount = () => void lookNow?.();

// watchAttention keeps the count current until the returned function is called.
export function watchAttention(database: string): () => void {
  const stop = new AbortController();
  const { signal } = stop;

  async function look() {
    const { Tasks } = await get<TaskList>(of(database, "tasks/status"), { signal });
    const subscriptions = Tasks.some(isSubscription) ? (await get(of(database, "subscriptions/status"), { signal })).Results : [];
    attention.count = withStandings(Tasks, subscriptions).filter((r) => r.urgency).length;
  }

  const tick = () => document.hidden || look().catch(() => {}); // the frame tells when the server is away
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
