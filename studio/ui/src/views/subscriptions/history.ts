// The server reports a delivery count and the current lag. Rates and charts are derived by
// comparing successive responses.

import { get } from "../../lib/api";
import { instant } from "../../lib/format";
import { route, type Subscription } from "./subscriptions";

export const RATE_SECONDS = 5; // the window over which a rate is averaged
// After this long without a response, as in a hidden tab, the period in between is treated as
// unknown.
const GAP_SECONDS = 15;

export interface Sample {
  at: number; // in Unix seconds
  owner: string | null;
  delivered: number;
  documents: number | null; // the lag in documents
  seconds: number | null; // the lag in seconds
  rate: number | null; // in documents per second
}

// appendSample returns the samples of the last keepSeconds, followed by a new sample for s.
export function extended(samples: Sample[], s: Pick<Subscription, "Owner" | "Delivered" | "Lag">, at: number, keep: number): Sample[] {
  const last = samples.at(-1);
  if (last && at <= last.at) return samples;
  const now: Sample = {
    at,
    owner: s.Owner,
    delivered: s.Delivered,
    documents: s.Lag?.Documents ?? null,
    seconds: s.Lag?.Seconds ?? null,
    rate: null,
  };
  const kept = samples.filter((old) => old === last || at - old.at <= keep);
  if (last && at - last.at > GAP_SECONDS) return [...kept, { ...last, at: last.at + 1, documents: null, seconds: null, rate: null }, now];

  // The delivery count starts from a different number after a restart or a change of owner, so the
  // rate must not span either.
  let next = now;
  for (let i = kept.length - 1; i >= 0 && at - next.at < RATE_SECONDS; i--) {
    const old = kept[i]!;
    if (old.owner !== now.owner || old.delivered > next.delivered || next.at - old.at > GAP_SECONDS / 2) break;
    now.rate = (now.delivered - old.delivered) / (at - old.at);
    next = old;
  }
  return [...kept, now];
}

// loadHistory returns the samples that the owner node has kept, with their times converted to the
// browser's clock.
export async function past(name: string, signal: AbortSignal): Promise<Sample[]> {
  type Kept = Pick<Subscription, "Delivered" | "Lag"> & { Time: string };
  const { Time, Owner, Results } = await get<{ Time: string; Owner: string; Results: Kept[] }>(route("history"), {
    query: { name },
    signal,
  });
  const ahead = instant(Time) - Date.now();
  return Results.reduce((samples: Sample[], s) => extended(samples, { ...s, Owner }, (instant(s.Time) - ahead) / 1000, Infinity), []);
}
