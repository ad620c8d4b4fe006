// The server counts deliveries and knows the lag of the moment. Rates and charts come from comparing its answers.

import { get } from "../../lib/api";
import { instant } from "../../lib/format";
import { route, type Subscription } from "./subscriptions";

export const RATE_SECONDS = 5; // that a rate is the average of
const GAP_SECONDS = 15; // without an answer, as in a hidden tab: what happened meanwhile is not known

export interface Sample {
  at: number; // seconds since 1970
  owner: string | null;
  delivered: number;
  documents: number | null; // of the lag
  seconds: number | null; // of the lag
  rate: number | null; // documents per second
}

// extended returns the samples of the last keep seconds, with one more for s.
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

  // Another owner, or a restart, counts from another number.
  let next = now;
  for (let i = kept.length - 1; i >= 0 && at - next.at < RATE_SECONDS; i--) {
    const old = kept[i]!;
    if (old.owner !== now.owner || old.delivered > next.delivered || next.at - old.at > GAP_SECONDS / 2) break;
    now.rate = (now.delivered - old.delivered) / (at - old.at);
    next = old;
  }
  return [...kept, now];
}

// past returns the samples that the owner has kept, at the times of this browser.
export async function past(name: string, signal: AbortSignal): Promise<Sample[]> {
  type Kept = Pick<Subscription, "Delivered" | "Lag"> & { Time: string };
  const { Time, Owner, Results } = await get<{ Time: string; Owner: string; Results: Kept[] }>(route("history"), {
    query: { name },
    signal,
  });
  const ahead = instant(Time) - Date.now();
  return Results.reduce((samples: Sample[], s) => extended(samples, { ...s, Owner }, (instant(s.Time) - ahead) / 1000, Infinity), []);
}
