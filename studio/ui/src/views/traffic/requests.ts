// The requests that /admin/traffic-watch reports, and their totals per second.

import { parseTimestamp } from "../../lib/format";
import type { TrafficHistory } from "../../lib/traffic";

export interface TrafficRequest {
  TimeStamp: string; // when the request started
  RequestId: number;
  HttpMethod: string;
  ElapsedMilliseconds: number;
  ResponseStatusCode: number;
  RequestUri: string; // the path and the query string
  DatabaseName: string;
  CustomInfo: string; // the text of a query
  IsCut?: boolean; // RequestUri or CustomInfo was truncated
  ClientIP: string;
  RequestSizeInBytes: number;
  ResponseSizeInBytes: number;
  // `at` is when the request counts in the rates, in Unix milliseconds. For a live request, this is
  // when the Studio received it from the feed.
  at: number;
  // Count is set only if this is a total from requestsFromHistory. It is the number of requests,
  // and the sizes and ElapsedMilliseconds are their sums.
  Count?: number;
}

// Kind classifies a request. "watch" stands for a monitoring request.
type Kind = "read" | "write" | "query" | "watch";

// Monitoring tools, including the Studio, poll these paths.
const MONITORING_PATHS =
  /\/(stats|operations|debug|logs|traffic-watch|traffic-history|changes|healthcheck|version|topology|whoami|performance)(\/|$)|^\/(databases|studio(\/.*)?|)$/i;
const QUERY_PATHS = /\/queries$/i;
const READ_PATHS = /\/(docs|multi_get|has-changed|bulk|export|test)$/i; // these are reads even with POST

function classifyRequest({ HttpMethod, RequestUri }: TrafficRequest): Kind {
  const path = RequestUri.split("?")[0]!;
  const isRead = HttpMethod === "GET" || HttpMethod === "HEAD";
  if (QUERY_PATHS.test(path) && (isRead || HttpMethod === "POST")) return "query";
  if (isRead) return MONITORING_PATHS.test(path) ? "watch" : "read";
  return HttpMethod === "POST" && READ_PATHS.test(path) ? "read" : "write";
}

const SLOW_MS = 1000;

// A 404 is not a failure, because clients routinely ask for documents that may not exist.
export const isNotFound = (r: TrafficRequest) => r.ResponseStatusCode === 404;
export const isFailed = (r: TrafficRequest) => r.ResponseStatusCode >= 400 && !isNotFound(r);
// A WebSocket (status 101) lasts as long as its client listens, so its duration says nothing about
// the speed of the server.
const isWebSocket = (r: TrafficRequest) => r.ResponseStatusCode === 101;
export const isSlow = (r: TrafficRequest) => r.ElapsedMilliseconds >= SLOW_MS && !isWebSocket(r);

// FILTERS are the options of the "Kind" list in the view, by the value of the URL parameter "kind".
// The default excludes monitoring requests, which would drown out the others.
export const FILTERS: Record<string, { name: string; matches: (r: TrafficRequest) => boolean }> = {
  "": { name: "Data requests", matches: (r) => classifyRequest(r) !== "watch" },
  read: { name: "Reads", matches: (r) => classifyRequest(r) === "read" },
  write: { name: "Writes", matches: (r) => classifyRequest(r) === "write" },
  query: { name: "Queries", matches: (r) => classifyRequest(r) === "query" },
  watch: { name: "Monitoring", matches: (r) => classifyRequest(r) === "watch" },
  failed: { name: "Failed", matches: isFailed },
  missing: { name: "Not found", matches: isNotFound },
  slow: { name: "Slow", matches: isSlow },
  all: { name: "All", matches: () => true },
};

// urlParameters returns the URL parameters of a request, except the query text, which is shown
// separately.
export const urlParameters = (r: TrafficRequest): [string, string][] =>
  [...new URLSearchParams(r.RequestUri.split(/\?(.*)/s)[1])].filter(([, value]) => value !== r.CustomInfo);

// RequestTotals holds the totals of a set of requests.
export interface RequestTotals {
  count: number;
  failed: number;
  received: number; // in bytes
  sent: number; // in bytes
  time: number; // the sum of the durations, in milliseconds
}

// Throughput holds the request totals of a period.
export interface Throughput {
  buckets: RequestTotals[]; // of equal duration, oldest first
  length: number; // the duration of all buckets together, in seconds
  sum: RequestTotals; // the total of the buckets from which rates are computed
  sumSeconds: number; // the duration that sum covers, in seconds
}

// BUCKET_COUNT is the number of bars in the chart. For live data, each bucket is one second.
export const BUCKET_COUNT = 60;
// Live rates are averaged over this many seconds. Over fewer seconds, they would fluctuate.
const AVERAGE_SECONDS = 5;

const emptySum = (): RequestTotals => ({ count: 0, failed: 0, received: 0, sent: 0, time: 0 });

function addRequest(sum: RequestTotals, r: TrafficRequest) {
  sum.count += r.Count ?? 1;
  if (isFailed(r)) sum.failed += r.Count ?? 1;
  sum.received += r.RequestSizeInBytes;
  sum.sent += r.ResponseSizeInBytes;
  sum.time += isWebSocket(r) ? 0 : r.ElapsedMilliseconds;
}

function sumBuckets(buckets: RequestTotals[]): RequestTotals {
  const all = emptySum();
  for (const part of buckets) for (const key of Object.keys(all) as (keyof RequestTotals)[]) all[key] += part[key];
  return all;
}

// RequestRates keeps one total for each second of the last minute. A request counts in the second
// of TrafficRequest.at. Requests must be added oldest first, because one that is older than the
// current second counts in the current second.
export class RequestRates {
  #seconds: RequestTotals[] = Array.from({ length: BUCKET_COUNT }, emptySum); // the last element is the current second
  #now = 0; // the current second, in Unix time

  constructor(requests: TrafficRequest[]) {
    this.add(requests);
  }

  // #advanceTo moves the minute forward so that it ends at ms, and returns its buckets. It never
  // moves the minute back.
  #advanceTo(ms: number): RequestTotals[] {
    const now = Math.floor(ms / 1000);
    const steps = Math.max(0, Math.min(BUCKET_COUNT, now - this.#now));
    if (steps > 0) this.#seconds = [...this.#seconds.slice(steps), ...Array.from({ length: steps }, emptySum)];
    this.#now = Math.max(now, this.#now);
    return this.#seconds;
  }

  add(requests: TrafficRequest[]) {
    for (const r of requests) addRequest(this.#advanceTo(r.at).at(-1)!, r);
  }

  // throughput returns the totals of the minute that ends at ms, in Unix milliseconds. The sum for
  // the rates covers the last AVERAGE_SECONDS complete seconds, without the current one.
  throughput(ms: number): Throughput {
    const buckets = this.#advanceTo(ms);
    return { buckets, length: BUCKET_COUNT, sum: sumBuckets(buckets.slice(-1 - AVERAGE_SECONDS, -1)), sumSeconds: AVERAGE_SECONDS };
  }
}

// requestsFromHistory returns a synthetic request for each of the server's totals. RequestUri holds
// the route pattern, not a URL. Each total covers one second, and TrafficRequest.at is the middle
// of that second (+ 500 ms) on the browser's clock. To, the end of the history, serves as the
// current time on the server's clock.
export function requestsFromHistory({ To, Results }: TrafficHistory): TrafficRequest[] {
  const clockOffset = parseTimestamp(To) - Date.now();
  return Results.map((sum) => ({
    ...sum,
    TimeStamp: sum.Time,
    RequestId: 0,
    HttpMethod: sum.HttpMethod || "GET",
    RequestUri: sum.Route || "/unknown",
    DatabaseName: "",
    CustomInfo: "",
    ClientIP: "",
    at: Math.min(Date.parse(sum.Time) + 500 - clockOffset, Date.now()),
  }));
}

const endTime = (r: TrafficRequest) => Date.parse(r.TimeStamp) + r.ElapsedMilliseconds;

// timeRange returns the earliest and the latest end time of the requests, in Unix milliseconds.
export function timeRange(requests: TrafficRequest[]): [number, number] {
  let [from, to] = [Infinity, -Infinity];
  for (const r of requests) [from, to] = [Math.min(from, endTime(r)), Math.max(to, endTime(r))];
  return [from, to];
}

// computeThroughput returns the totals of a recording, with the buckets spread evenly over its time
// range. All requests must have ended within that range; see timeRange.
export function computeThroughput(requests: TrafficRequest[], [from, to]: [number, number]): Throughput {
  const buckets = Array.from({ length: BUCKET_COUNT }, emptySum);
  const length = Math.max(1000, to - from);
  for (const r of requests) addRequest(buckets[Math.min(BUCKET_COUNT - 1, Math.floor((BUCKET_COUNT * (endTime(r) - from)) / length))]!, r);
  return { buckets, length: length / 1000, sum: sumBuckets(buckets), sumSeconds: length / 1000 };
}

// serializeRequests returns the lines of an export file, each ending with a newline. The requests
// are in the server's format, oldest first.
export const serializeRequests = (requests: TrafficRequest[]): string[] =>
  requests.map((r) => JSON.stringify({ ...r, at: undefined }) + "\n");

// parseRequests parses an exported file. It throws an Error that explains what is wrong with an
// invalid file.
export function parseRequests(text: string): TrafficRequest[] {
  const requests = text
    .split("\n")
    .filter((line) => line.trim())
    .map((line, i) => {
      let r: any;
      try {
        r = JSON.parse(line);
      } catch {
        /* The check below reports this. */
      }
      if (typeof r?.RequestUri === "string" && !isNaN(endTime(r))) return { ...r, at: endTime(r) } as TrafficRequest;
      throw new Error(
        i ? `Line ${i + 1} of the file is damaged.` : "This is not a traffic recording. Use Export in this view to create one.",
      );
    });
  if (requests.length === 0) throw new Error("The file is empty.");
  return requests;
}
