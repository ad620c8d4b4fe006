// User actions on a subscription and on its failed documents.

import { get, post } from "../../lib/api";
import { done, problem } from "../../lib/notices.svelte";
import { route, type Subscription } from "./subscriptions";

export const switchLabel = (s: Subscription) => (s.Disabled ? "Enable" : "Disable");

// toggleDisabled enables or disables s, and shows a notification with the outcome.
export async function switchState(s: Subscription) {
  const verb = switchLabel(s).toLowerCase();
  try {
    await post(route("update"), { body: { Id: s.SubscriptionId, Disabled: !s.Disabled } });
    done(`${s.SubscriptionName} ${verb}d.`);
  } catch (e) {
    problem(e, `Couldn't ${verb} ${s.SubscriptionName}`);
  }
}

const IDS = 1000; // also the page size for listing IDs

// retryOrDiscard retries or discards the documents with the given IDs, or all documents of one
// kind. It returns the number of documents affected.
export async function changeFailures(name: string, what: "retry" | "discard", which: string[] | "Dead" | "Retrying"): Promise<number> {
  const send = async (body: object): Promise<number> => (await post(route(`dead-letters/${what}`), { query: { name }, body })).Count;
  if (which === "Dead") return send({ All: true });
  // on the server, "All" covers only dead letters
  const ids = which === "Retrying" ? await retryingIds(name) : which;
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
    // the total never grows, so the loop ends even if more documents keep failing
    total = page.Results.length ? Math.min(total, page.TotalResults) : 0;
  }
  return [...ids];
}
