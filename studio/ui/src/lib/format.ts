// Formats numbers and times for display, so that a value looks the same in every view.

const numberFormat = new Intl.NumberFormat("en-US");
const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

export const formatCount = (n: number) => numberFormat.format(n);

// pluralize returns a count with its noun: "1 document", "2 documents".
export const pluralize = (n: number, singular: string, plural = singular + "s") => `${formatCount(n)} ${n === 1 ? singular : plural}`;

export function formatBytes(n: number): string {
  let i = 0;
  for (; n >= 1024 && i < UNITS.length - 1; i++) n /= 1024;
  return `${i === 0 || n >= 100 ? Math.round(n) : n.toFixed(1)} ${UNITS[i]}`;
}

// formatDuration formats milliseconds with about three significant digits.
export function formatDuration(ms: number): string {
  if (ms < 1) return `${Math.round(ms * 1000)} µs`;
  if (ms < 1000) return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)} s`;
  const minutes = Math.floor(ms / 60_000);
  const [large, small] =
    minutes < 60 ? [`${minutes} min`, `${Math.floor((ms % 60_000) / 1000)} s`] : [`${Math.floor(minutes / 60)} h`, `${minutes % 60} min`];
  return small.startsWith("0 ") ? large : `${large} ${small}`;
}

// formatTime formats a server timestamp (UTC, with up to seven fractional digits) as local time,
// such as "2026-12-24 09:41:10". It returns text unchanged if that is not a timestamp.
export function formatTime(text: string): string {
  const at = new Date(text.replace(/(\.\d{3})\d*/, "$1"));
  if (isNaN(at.getTime())) return text;
  // Shift the time by the offset of the time zone, so that toISOString yields the local time.
  // Tables show hundreds of times, and toLocaleString would take longer than the rest of the table.
  return new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace("T", " ");
}

// parseTimestamp converts a server timestamp, with up to nine fractional digits, to Unix
// milliseconds. The result keeps fractions of a millisecond, which Date would drop.
export function parseTimestamp(text: string): number {
  const [whole, fraction = "0"] = text.replace("Z", "").split(".");
  return Date.parse(whole + "Z") + Number("0." + fraction) * 1000;
}

// formatClock formats Unix milliseconds as the local time of day, such as "09:41:10.500". The
// Swedish locale is used because it writes times as ISO 8601 does.
export const formatClock = (ms: number) => `${new Date(ms).toLocaleTimeString("sv-SE")}.${String(Math.floor(ms) % 1000).padStart(3, "0")}`;

// formatAgo returns the time elapsed since a timestamp, in the largest unit that fits.
export function formatAgo(text: string, now = Date.now()): string {
  const s = Math.round((now - new Date(text.replace(/(\.\d{3})\d*/, "$1")).getTime()) / 1000);
  if (isNaN(s)) return "";
  if (s < 5) return "just now";
  if (s < 60) return `${s} s ago`;
  if (s < 3600) return `${Math.floor(s / 60)} min ago`;
  return s < 2 * 86_400 ? `${Math.floor(s / 3600)} h ago` : `${Math.floor(s / 86_400)} days ago`;
}

// formatOwnerReason returns the server's reason for the choice of a task's owner, for display.
export const formatOwnerReason = (reason: string) => (reason === "by hash" ? "assigned automatically" : reason);
