// What people do to a subscription, and to the documents that failed in it.

import { get, post } from "../../lib/api";
import { done, problem } from "../../lib/notices.svelte";
import { route, type Subscription } from "./subscriptions";

export const switchLabel = (s: Subscription) => (s.Disabled ? "Enable" : "Disable");

// switchState enables or disables s, and tells how that went.
export async function switchState(s: Subscription) {
  const verb = switchLabel(s).toLowerCase();
  try {
    await post(route("update"), { body: { Id: s.SubscriptionId, Disabled: !s.Disabled } });
    done(`${s.SubscriptionName} ${verb}d.`);
  } catch (e) {
    problem(e, `Couldn't ${verb} ${s.SubscriptionName}`);
  }
}

const IDS = 1000; // in one request

// changeFailures retries or discards the documents with these IDs, or all of a kind. It returns how many there were.
export async function changeFailures(name: string, what: "retry" | "discard", which: string[] | "Dead" | "Retrying"): Promise<number> {
  const send = async (body: object): Promise<number> => (await post(route(`dead-letters/${what}`), { query: { name }, body })).Count;
  if (which === "Dead") return send({ All: true });
  const ids = which === "Retrying" ? await retryingIds(name) : which; // to the server, "all" means dead letters only
  let n = 0;
  for (let i = 0; i < ids.length; i += IDS) n += await send({ Ids: ids.slice(i, i + IDS) });
  return n;
}

async function retryingIds(name: string): Promise<string[]> {
  const ids = new Set<string>();
  for (let start = 0, total = Infinity; start < total;) {
    const page = await get(route("dead-letters"), { query: { name, state: "Retrying", start, pageSize: IDS } });
    for (const { Id } of page.Results) ids.add(Id);
    start += page.Results.length;
    total = page.Results.length ? Math.min(total, page.TotalResults) : 0; // it ends although more keep failing
  }
  return [...ids];
}
