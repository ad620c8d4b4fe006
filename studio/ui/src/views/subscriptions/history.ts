// The server reports a delivery count and the current lag. Rates and charts are derived by
// comparing successive responses.

import { get } from "../../lib/api";
import { parseTimestamp } from "../../lib/format";
import { subscriptionsPath, type Subscription } from "./subscriptions";

export const RATE_SECONDS = 5; // the window over which a rate is averaged
// After this long without a response, as in a hidden tab, the period in between is treated as
// unknown.
const GAP_SECONDS = 15;

export interface Sample {
  at: number; // in Unix seconds
  owner: string | null; // the tag of the node that runs the subscription
  delivered: number; // the cumulative number of delivered documents
  documents: number | null; // the lag in documents
  seconds: number | null; // the lag in seconds
  // In documents per second; null if there is no earlier sample to compare with.
  rate: number | null;
}

// appendSample returns the samples of the last keepSeconds, followed by a new sample for status.
// `at` is the time of that status, in Unix seconds. After a pause of more than GAP_SECONDS, it
// first inserts a sample without values, which interrupts the lines of the charts.
export function appendSample(
  samples: Sample[],
  status: Pick<Subscription, "Owner" | "Delivered" | "Lag">,
  at: number,
  keepSeconds: number,
): Sample[] {
  const last = samples.at(-1);
  if (last && at <= last.at) return samples;
  const sample: Sample = {
    at,
    owner: status.Owner,
    delivered: status.Delivered,
    documents: status.Lag?.Documents ?? null,
    seconds: status.Lag?.Seconds ?? null,
    rate: null,
  };
  const recent = samples.filter((old) => old === last || at - old.at <= keepSeconds);
  if (last && at - last.at > GAP_SECONDS)
    return [...recent, { ...last, at: last.at + 1, documents: null, seconds: null, rate: null }, sample];

  // Walk back through the samples until they cover RATE_SECONDS, and compute the rate from the
  // oldest one reached. The delivery count starts from a different number after a restart or a
  // change of owner, so the walk stops at a different owner or at a count that has decreased. It
  // also stops at a long pause between two samples.
  let newer = sample;
  for (let i = recent.length - 1; i >= 0 && at - newer.at < RATE_SECONDS; i--) {
    const old = recent[i]!;
    if (old.owner !== sample.owner || old.delivered > newer.delivered || newer.at - old.at > GAP_SECONDS / 2) break;
    sample.rate = (sample.delivered - old.delivered) / (at - old.at);
    newer = old;
  }
  return [...recent, sample];
}

// loadHistory returns the samples that the owner node has kept, with their times converted to the
// browser's clock.
export async function loadHistory(name: string, signal: AbortSignal): Promise<Sample[]> {
  type HistoryEntry = Pick<Subscription, "Delivered" | "Lag"> & { Time: string };
  const { Time, Owner, Results } = await get<{ Time: string; Owner: string; Results: HistoryEntry[] }>(subscriptionsPath("history"), {
    query: { name },
    signal,
  });
  const clockOffset = parseTimestamp(Time) - Date.now();
  return Results.reduce(
    (samples: Sample[], status) =>
      appendSample(samples, { ...status, Owner }, (parseTimestamp(status.Time) - clockOffset) / 1000, Infinity),
    [],
  );
}
