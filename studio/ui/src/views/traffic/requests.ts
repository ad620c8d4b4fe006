// Requests as /admin/traffic-watch tells them, and how many there were in each second.

import { instant } from "../../lib/format";
import type { TrafficHistory } from "../../lib/traffic";

export interface Request {
  TimeStamp: string;
  RequestId: number;
  HttpMethod: string;
  ElapsedMilliseconds: number;
  ResponseStatusCode: number;
  RequestUri: string; // path and query
  DatabaseName: string;
  CustomInfo: string; // the text of a query
  IsCut?: boolean; // RequestUri or CustomInfo was longer
  ClientIP: string;
  RequestSizeInBytes: number;
  ResponseSizeInBytes: number;
  at: number; // when this page heard of it: milliseconds since 1970
  Count?: number; // it stands for so many, whose sizes and times it adds up
}

type Kind = "read" | "write" | "query" | "watch";

// Whoever watches a server asks these again and again, this page among them.
const WATCH =
  /\/(stats|operations|debug|logs|traffic-watch|traffic-history|changes|healthcheck|version|topology|whoami|performance)(\/|$)|^\/(databases|studio(\/.*)?|)$/i;
const QUERY = /\/queries$/i;
const READ = /\/(docs|multi_get|has-changed|bulk|export|test)$/i; // also by POST

function kindOf({ HttpMethod, RequestUri }: Request): Kind {
  const path = RequestUri.split("?")[0]!;
  const reads = HttpMethod === "GET" || HttpMethod === "HEAD";
  if (QUERY.test(path) && (reads || HttpMethod === "POST")) return "query";
  if (reads) return WATCH.test(path) ? "watch" : "read";
  return HttpMethod === "POST" && READ.test(path) ? "read" : "write";
}

const SLOW_MS = 1000;

// That something is not there is an answer like others: clients ask for documents that may be missing.
export const isMissing = (r: Request) => r.ResponseStatusCode === 404;
export const isFailed = (r: Request) => r.ResponseStatusCode >= 400 && !isMissing(r);
const isFeed = (r: Request) => r.ResponseStatusCode === 101; // lasts as long as somebody listens
export const isSlow = (r: Request) => r.ElapsedMilliseconds >= SLOW_MS && !isFeed(r);

// SHOWN are the choices of the view. The first one leaves out those who only watch: they would hide the others.
export const SHOWN: Record<string, { name: string; fits: (r: Request) => boolean }> = {
  "": { name: "Data requests", fits: (r) => kindOf(r) !== "watch" },
  read: { name: "Reads", fits: (r) => kindOf(r) === "read" },
  write: { name: "Writes", fits: (r) => kindOf(r) === "write" },
  query: { name: "Queries", fits: (r) => kindOf(r) === "query" },
  watch: { name: "Monitoring", fits: (r) => kindOf(r) === "watch" },
  failed: { name: "Failed", fits: isFailed },
  missing: { name: "Not found", fits: isMissing },
  slow: { name: "Slow", fits: isSlow },
  all: { name: "All", fits: () => true },
};

// parametersOf are those behind the path, but for the query, which stands for itself.
export const parametersOf = (r: Request): [string, string][] =>
  [...new URLSearchParams(r.RequestUri.split(/\?(.*)/s)[1])].filter(([, value]) => value !== r.CustomInfo);

export interface Sum {
  count: number;
  failed: number;
  received: number; // bytes
  sent: number; // bytes
  time: number; // milliseconds
}

// Pace is how much was asked in some time.
export interface Pace {
  parts: Sum[]; // of equal length, the last one last
  length: number; // seconds of all parts together
  sum: Sum; // of those that figures are made of
  over: number; // seconds of these
}

export const PARTS = 60;
const MEAN = 5; // seconds: figures of fewer would jump

const none = (): Sum => ({ count: 0, failed: 0, received: 0, sent: 0, time: 0 });

function join(sum: Sum, r: Request) {
  sum.count += r.Count ?? 1;
  if (isFailed(r)) sum.failed += r.Count ?? 1;
  sum.received += r.RequestSizeInBytes;
  sum.sent += r.ResponseSizeInBytes;
  sum.time += isFeed(r) ? 0 : r.ElapsedMilliseconds;
}

function total(parts: Sum[]): Sum {
  const all = none();
  for (const part of parts) for (const key of Object.keys(all) as (keyof Sum)[]) all[key] += part[key];
  return all;
}

// Rates are the sums of the last seconds, each of the requests that were told in it.
export class Rates {
  #seconds: Sum[] = Array.from({ length: PARTS }, none); // the one that runs last
  #now = 0; // which that is, since 1970

  constructor(list: Request[]) {
    this.add(list);
  }

  #until(ms: number): Sum[] {
    const now = Math.floor(ms / 1000);
    const steps = Math.max(0, Math.min(PARTS, now - this.#now));
    if (steps > 0) this.#seconds = [...this.#seconds.slice(steps), ...Array.from({ length: steps }, none)];
    this.#now = Math.max(now, this.#now);
    return this.#seconds;
  }

  add(list: Request[]) {
    for (const r of list) join(this.#until(r.at).at(-1)!, r);
  }

  // pace is that of the last minute, up to a time in milliseconds since 1970.
  pace(ms: number): Pace {
    const parts = this.#until(ms);
    return { parts, length: PARTS, sum: total(parts.slice(-1 - MEAN, -1)), over: MEAN };
  }
}

// standInsOf returns a request for each sum of the server, at the times of this browser. They have a route instead of an address.
export function standInsOf({ To, Results }: TrafficHistory): Request[] {
  const ahead = instant(To) - Date.now();
  return Results.map((sum) => ({
    ...sum,
    TimeStamp: sum.Time,
    RequestId: 0,
    HttpMethod: sum.HttpMethod || "GET",
    RequestUri: sum.Route || "/unknown",
    DatabaseName: "",
    CustomInfo: "",
    ClientIP: "",
    at: Math.min(Date.parse(sum.Time) + 500 - ahead, Date.now()),
  }));
}

const endOf = (r: Request) => Date.parse(r.TimeStamp) + r.ElapsedMilliseconds;

// spanOf is when the first and the last of some requests ended: milliseconds since 1970.
export function spanOf(list: Request[]): [number, number] {
  let [from, to] = [Infinity, -Infinity];
  for (const r of list) [from, to] = [Math.min(from, endOf(r)), Math.max(to, endOf(r))];
  return [from, to];
}

// paceOf is that of requests which ended in a span of time.
export function paceOf(list: Request[], [from, to]: [number, number]): Pace {
  const parts = Array.from({ length: PARTS }, none);
  const length = Math.max(1000, to - from);
  for (const r of list) join(parts[Math.min(PARTS - 1, Math.floor((PARTS * (endOf(r) - from)) / length))]!, r);
  return { parts, length: length / 1000, sum: total(parts), over: length / 1000 };
}

// write makes the lines of a file, each with its end: requests as the server tells them, the first one first.
export const write = (list: Request[]): string[] => list.map((r) => JSON.stringify({ ...r, at: undefined }) + "\n");

// read reads such a file. It throws an Error that says what is wrong with it.
export function read(text: string): Request[] {
  const list = text
    .split("\n")
    .filter((line) => line.trim())
    .map((line, i) => {
      let r: any;
      try {
        r = JSON.parse(line);
      } catch {
        /* said below */
      }
      if (typeof r?.RequestUri === "string" && !isNaN(endOf(r))) return { ...r, at: endOf(r) } as Request;
      throw new Error(
        i ? `Line ${i + 1} of the file is damaged.` : "This is not a traffic recording. Use Export in this view to create one.",
      );
    });
  if (list.length === 0) throw new Error("The file is empty.");
  return list;
}
