// What the charts of the overview are made of.

import { get, of } from "../../lib/api";
import { instant } from "../../lib/format";
import { trafficHistory, type TrafficHistory } from "../../lib/traffic";

// Moment is how a database stood at one time.
export interface Moment {
  at: number; // seconds since 1970
  requests: number | null; // in a second, of the whole server
  failed: number | null;
  etag: number; // grows with each write
  indexed: number; // documents that indexes took in since the database was loaded
  size: number; // bytes
}

const KEPT = 300; // seconds
const EVERY = 5; // seconds between two moments of the server's history
const SMOOTH = 2; // seconds that a rate is the average of, at least: the feeds do not come at the same time

// joined puts newer moments behind the others, and drops those that are too old.
export function joined(before: Moment[], newer: Moment[]): Moment[] {
  const all = [...before.filter((m) => m.at < (newer[0]?.at ?? Infinity)), ...newer];
  return all.filter((m) => m.at >= all.at(-1)!.at - KEPT);
}

// ratesOf gives for a time the requests per second just before it, of those with statusFrom or a higher status.
function ratesOf(traffic: TrafficHistory | null, statusFrom: number): (at: number) => number | null {
  if (!traffic) return () => null;
  const counts = new Map<number, number>();
  for (const { Time, ResponseStatusCode, Count } of traffic.Results) {
    const second = Date.parse(Time) / 1000;
    if (ResponseStatusCode >= statusFrom) counts.set(second, (counts.get(second) ?? 0) + Count);
  }
  const known = Date.parse(traffic.From) / 1000;
  return (at) => {
    const seconds = Array.from({ length: EVERY }, (_, i) => Math.floor(at) - 1 - i).filter((second) => second >= known);
    return seconds.length ? seconds.reduce((sum, second) => sum + (counts.get(second) ?? 0), 0) / seconds.length : null;
  };
}

// past returns the moments that the server has kept.
export async function past(database: string, withRequests: boolean, signal: AbortSignal): Promise<Moment[]> {
  const [{ Results }, traffic] = await Promise.all([
    get<{ Results: { Time: string; LastEtag: number; Indexed: number; Size: number }[] }>(of(database, "stats/history"), { signal }),
    withRequests ? trafficHistory({}, signal) : null,
  ]);
  const [requests, failed] = [ratesOf(traffic, 0), ratesOf(traffic, 500)];
  return Results.map(({ Time, LastEtag, Indexed, Size }) => {
    const at = instant(Time) / 1000;
    return { at, requests: requests(at), failed: failed(at), etag: LastEtag, indexed: Indexed, size: Size };
  });
}

// growth returns how much a total grows in a second, up to each moment.
export function growth(moments: Moment[], total: (m: Moment) => number): (number | null)[] {
  let from = 0;
  return moments.map((m, i) => {
    while (from + 1 < i && m.at - moments[from + 1]!.at >= SMOOTH) from++;
    return i === 0 ? null : Math.max(0, total(m) - total(moments[from]!)) / (m.at - moments[from]!.at);
  });
}
