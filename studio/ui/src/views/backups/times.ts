// Time helpers for the backup views. Times are entered and shown in the browser's time zone. As
// numbers, times are Unix milliseconds and durations are milliseconds.

import { formatDuration, pluralize, formatTime } from "../../lib/format";

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

export const toIsoString = (ms: number) => new Date(ms).toISOString();

// parseTime converts a server timestamp, with any offset and up to nine fractional digits, to Unix
// milliseconds.
export const parseTime = (text: string) => Date.parse(text.replace(/(\.\d{3})\d*/, "$1"));

// formatLocal returns a local time such as "2026-12-24 09:41:10".
export const formatLocal = (ms: number) => formatTime(toIsoString(ms));

// withLocalTimes converts the timestamps in a server message to local time.
export const withLocalTimes = (text: string) => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, formatTime);

// formatPrecise is like formatLocal, but appends the milliseconds unless they are zero.
export const formatPrecise = (ms: number) => formatLocal(ms) + (ms % SECOND ? `.${String(ms % SECOND).padStart(3, "0")}` : "");

// parseTimeInput parses "2026-12-24", "2026-12-24 09:41" or "2026-12-24 09:41:10.5". A time may end
// with "Z" or an offset. It returns NaN for anything else.
export function parseTimeInput(text: string): number {
  const match = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?(Z|[+-]\d\d:\d\d)?)?$/.exec(text);
  if (!match) return NaN;
  const [, date, minute = "00:00", second = "", zone = ""] = match;
  const day = Date.parse(date!);
  if (isNaN(day) || !toIsoString(day).startsWith(date!)) return NaN; // Date turns February 30 into March 2
  return parseTime(`${date}T${minute}${second}${zone}`);
}

// formatLongDuration formats a duration that may last weeks. It rounds down to whole seconds, to
// whole minutes for 10 minutes or more, and to whole days for two days or more.
export function formatLongDuration(ms: number): string {
  if (ms < MINUTE) return `${Math.max(0, Math.floor(ms / SECOND))} s`;
  return ms < 2 * DAY ? formatDuration(ms < HOUR / 6 ? ms : ms - (ms % MINUTE)) : pluralize(Math.floor(ms / DAY), "day");
}

export const formatSince = (ms: number, now: number) => (now - ms < 5 * SECOND ? "just now" : `${formatLongDuration(now - ms)} ago`);

// parseTimeSpan converts a time span of the server, such as "1.01:00:00", to milliseconds.
export function parseTimeSpan(text: string): number {
  const [, days = "0", hours, minutes, seconds] = /^(?:(\d+)\.)?(\d+):(\d+):([\d.]+)$/.exec(text) ?? [];
  return +days * DAY + +hours! * HOUR + +minutes! * MINUTE + +seconds! * SECOND;
}

// formatTimeSpan is the inverse of parseTimeSpan. It rounds to whole seconds.
export function formatTimeSpan(ms: number): string {
  const seconds = Math.round(ms / SECOND) * SECOND;
  return `${seconds >= DAY ? Math.floor(seconds / DAY) + "." : ""}${toIsoString(seconds % DAY).slice(11, 19)}`;
}

// SUB_DAY_STEPS and DAY_STEPS are the "round" durations, which may separate the ticks of a time
// axis.
const SUB_DAY_STEPS = [1, 5, 15, 30, 60, 300, 900, 1800, 3600, 3 * 3600, 6 * 3600, 12 * 3600].map((s) => s * SECOND);
const DAY_STEPS = [1, 2, 7, 14, 30, 90, 365].map((days) => days * DAY);
const dayFormat = new Intl.DateTimeFormat("en-US", { month: "short", day: "numeric" });

// roundStep returns the shortest round duration that is at least ms. Beyond a year, it rounds up to
// whole days.
export const roundStep = (ms: number) => [...SUB_DAY_STEPS, ...DAY_STEPS].find((step) => step >= ms) ?? Math.ceil(ms / DAY) * DAY;

// axisTicks returns the ticks of a time axis that runs between the times `from` and `to`. The ticks
// are at round local times, and divide the axis into at most `count` steps. A label is the time of
// day, or the date if the tick is at midnight or the steps are whole days.
export function axisTicks(from: number, to: number, count: number): { at: number; label: string }[] {
  const step = roundStep((to - from) / count);
  const offset = new Date(to).getTimezoneOffset() * MINUTE;
  const result = [];
  for (let at = Math.ceil((from - offset) / step) * step + offset; at <= to; at += step) {
    const clock = formatLocal(at).slice(11, step < MINUTE ? 19 : 16);
    // The date is taken from 12 hours after the tick, because daylight saving time may shift a
    // midnight tick by an hour, into the previous day.
    result.push({ at, label: step >= DAY || clock === "00:00" ? dayFormat.format(at + 12 * HOUR) : clock });
  }
  return result;
}
