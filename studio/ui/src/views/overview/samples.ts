// The data behind the charts of the overview.

import { get, databasePath } from "../../lib/api";
import { parseTimestamp } from "../../lib/format";
import { loadTrafficHistory, type TrafficHistory } from "../../lib/traffic";

// Sample holds the metrics of a database at one point in time.
export interface Sample {
  at: number; // in Unix seconds
  requests: number | null; // per second, for the whole server
  failed: number | null; // the requests per second that failed with a server error
  etag: number; // increases with each write
  indexed: number; // documents indexed since the database was loaded
  size: number; // the size of the database on disk, in bytes
}

const HISTORY_SECONDS = 300; // how long samples are kept
const HISTORY_STEP_SECONDS = 5; // the time between two samples in the server's history
// Rates are averaged over at least this long. A sample takes its time and its counters from two
// feeds that are not synchronized (see Overview.svelte), so the rate between two adjacent samples
// would be erratic.
const RATE_WINDOW_SECONDS = 2;

// appendSamples returns `older` followed by `newer`. It drops the old samples that overlap the new
// ones, and all samples from more than HISTORY_SECONDS before the last one.
export function appendSamples(older: Sample[], newer: Sample[]): Sample[] {
  const all = [...older.filter((sample) => sample.at < (newer[0]?.at ?? Infinity)), ...newer];
  return all.filter((sample) => sample.at >= all.at(-1)!.at - HISTORY_SECONDS);
}

// requestRates returns a function that gives the average requests per second in the
// HISTORY_STEP_SECONDS before a time, or null if traffic does not cover them. It counts only
// requests with an HTTP status of at least minStatus.
function requestRates(traffic: TrafficHistory | null, minStatus: number): (at: number) => number | null {
  if (!traffic) return () => null;
  const counts = new Map<number, number>();
  for (const { Time, ResponseStatusCode, Count } of traffic.Results) {
    const second = Date.parse(Time) / 1000;
    if (ResponseStatusCode >= minStatus) counts.set(second, (counts.get(second) ?? 0) + Count);
  }
  const historyStart = Date.parse(traffic.From) / 1000;
  return (at) => {
    const seconds = Array.from({ length: HISTORY_STEP_SECONDS }, (_, i) => Math.floor(at) - 1 - i).filter(
      (second) => second >= historyStart,
    );
    return seconds.length ? seconds.reduce((sum, second) => sum + (counts.get(second) ?? 0), 0) / seconds.length : null;
  };
}

// loadHistory returns the samples that the server has kept.
export async function loadHistory(database: string, withRequests: boolean, signal: AbortSignal): Promise<Sample[]> {
  const [{ Results }, traffic] = await Promise.all([
    get<{ Results: { Time: string; LastEtag: number; Indexed: number; Size: number }[] }>(databasePath(database, "stats/history"), {
      signal,
    }),
    withRequests ? loadTrafficHistory({}, signal) : null,
  ]);
  const [requests, failed] = [requestRates(traffic, 0), requestRates(traffic, 500)];
  return Results.map(({ Time, LastEtag, Indexed, Size }) => {
    const at = parseTimestamp(Time) / 1000;
    return { at, requests: requests(at), failed: failed(at), etag: LastEtag, indexed: Indexed, size: Size };
  });
}

// ratesPerSecond returns the growth per second of a cumulative value at each sample.
export function ratesPerSecond(samples: Sample[], total: (sample: Sample) => number): (number | null)[] {
  let from = 0;
  return samples.map((sample, i) => {
    while (from + 1 < i && sample.at - samples[from + 1]!.at >= RATE_WINDOW_SECONDS) from++;
    return i === 0 ? null : Math.max(0, total(sample) - total(samples[from]!)) / (sample.at - samples[from]!.at);
  });
}
