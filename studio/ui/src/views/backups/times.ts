// Times on the pages of backups. They are typed and shown in the browser's time zone.

import { duration, many, time } from "../../lib/format";

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

export const iso = (ms: number) => new Date(ms).toISOString();

// msOf reads a time of the server, which may have any offset and up to nine digits after the second.
export const msOf = (text: string) => Date.parse(text.replace(/(\.\d{3})\d*/, "$1"));

// local is "2026-12-24 09:41:10".
export const local = (ms: number) => time(iso(ms));

// withLocalTimes rewrites the times in a sentence of the server.
export const withLocalTimes = (text: string) => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, time);

// precise is local with the milliseconds, if there are any.
export const precise = (ms: number) => local(ms) + (ms % SECOND ? `.${String(ms % SECOND).padStart(3, "0")}` : "");

// typedTime reads "2026-12-24", "2026-12-24 09:41" or "2026-12-24 09:41:10.5", with or without "Z" or an offset. It is NaN for anything else.
export function typedTime(text: string): number {
  const found = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?(Z|[+-]\d\d:\d\d)?)?$/.exec(text);
  if (!found) return NaN;
  const [, date, minute = "00:00", second = "", zone = ""] = found;
  const day = Date.parse(date!);
  if (isNaN(day) || !iso(day).startsWith(date!)) return NaN; // Date makes March 2 of February 30
  return msOf(`${date}T${minute}${second}${zone}`);
}

// length is a duration that may be weeks, to the second at best.
export function length(ms: number): string {
  if (ms < MINUTE) return `${Math.max(0, Math.floor(ms / SECOND))} s`;
  return ms < 2 * DAY ? duration(ms < HOUR / 6 ? ms : ms - (ms % MINUTE)) : many(Math.floor(ms / DAY), "day");
}

export const since = (ms: number, now: number) => (now - ms < 5 * SECOND ? "just now" : `${length(now - ms)} ago`);

// spanMs reads a time span of the server, such as "1.01:00:00".
export function spanMs(text: string): number {
  const [, days = "0", hours, minutes, seconds] = /^(?:(\d+)\.)?(\d+):(\d+):([\d.]+)$/.exec(text) ?? [];
  return +days * DAY + +hours! * HOUR + +minutes! * MINUTE + +seconds! * SECOND;
}

export function timeSpan(ms: number): string {
  const seconds = Math.round(ms / SECOND) * SECOND;
  return `${seconds >= DAY ? Math.floor(seconds / DAY) + "." : ""}${iso(seconds % DAY).slice(11, 19)}`;
}

const STEPS = [1, 5, 15, 30, 60, 300, 900, 1800, 3600, 3 * 3600, 6 * 3600, 12 * 3600].map((s) => s * SECOND);
const DAYS = [1, 2, 7, 14, 30, 90, 365].map((days) => days * DAY);
const dayOf = new Intl.DateTimeFormat("en-US", { month: "short", day: "numeric" });

// stepOf is the shortest round duration that is at least ms.
export const stepOf = (ms: number) => [...STEPS, ...DAYS].find((step) => step >= ms) ?? Math.ceil(ms / DAY) * DAY;

// ticks returns at most count round times between from and to, with their labels.
export function ticks(from: number, to: number, count: number): { at: number; label: string }[] {
  const step = stepOf((to - from) / count);
  const offset = new Date(to).getTimezoneOffset() * MINUTE;
  const all = [];
  for (let at = Math.ceil((from - offset) / step) * step + offset; at <= to; at += step) {
    const clock = local(at).slice(11, step < MINUTE ? 19 : 16);
    // Noon of that day, because summer time may shift a tick by an hour.
    all.push({ at, label: step >= DAY || clock === "00:00" ? dayOf.format(at + 12 * HOUR) : clock });
  }
  return all;
}
