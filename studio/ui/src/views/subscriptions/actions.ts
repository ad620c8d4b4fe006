// User actions on a subscription and on its failed documents.

import { get, post } from "../../lib/api";
import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
import { subscriptionsPath, type Subscription } from "./subscriptions";

export const toggleLabel = (subscription: Subscription) => (subscription.Disabled ? "Enable" : "Disable");

// toggleDisabled enables or disables a subscription, and shows a notification with the outcome.
export async function toggleDisabled(subscription: Subscription) {
  const verb = toggleLabel(subscription).toLowerCase();
  try {
    await post(subscriptionsPath("update"), { body: { Id: subscription.SubscriptionId, Disabled: !subscription.Disabled } });
    notifySuccess(`${subscription.SubscriptionName} ${verb}d.`);
  } catch (e) {
    notifyError(e, `Couldn't ${verb} ${subscription.SubscriptionName}`);
  }
}

const IDS_PER_REQUEST = 1000; // also the page size for listing IDs

// retryOrDiscard retries or discards failed documents of the named subscription. selection is a
// list of IDs, "Dead" for all dead letters, or "Retrying" for all documents that are waiting for a
// retry. It returns the number of documents affected.
export async function retryOrDiscard(
  name: string,
  action: "retry" | "discard",
  selection: string[] | "Dead" | "Retrying",
): Promise<number> {
  const send = async (body: object): Promise<number> =>
    (await post(subscriptionsPath(`dead-letters/${action}`), { query: { name }, body })).Count;
  if (selection === "Dead") return send({ All: true });
  // On the server, All covers only dead letters, so the waiting documents are sent by their IDs.
  const ids = selection === "Retrying" ? await retryingIds(name) : selection;
  let count = 0;
  for (let i = 0; i < ids.length; i += IDS_PER_REQUEST) count += await send({ Ids: ids.slice(i, i + IDS_PER_REQUEST) });
  return count;
}

async function retryingIds(name: string): Promise<string[]> {
  const ids = new Set<string>();
  for (let start = 0, total = Infinity; start < total;) {
    const page = await get(subscriptionsPath("dead-letters"), { query: { name, state: "Retrying", start, pageSize: IDS_PER_REQUEST } });
    for (const { Id } of page.Results) ids.add(Id);
    start += page.Results.length;
    // `total` is only ever lowered, so the loop ends even if TotalResults keeps growing because
    // more documents fail.
    total = page.Results.length ? Math.min(total, page.TotalResults) : 0;
  }
  return [...ids];
}
