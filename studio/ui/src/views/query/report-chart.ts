// Turns the results of a grouping into the points of a chart.

type Result = Record<string, unknown>;

export const columnNames = (results: Result[]) => Object.keys(results[0] ?? {}).filter((name) => name !== "@metadata");

// numericColumns returns the columns that have numbers, and otherwise only nulls.
export const numericColumns = (results: Result[]) =>
  columnNames(results).filter(
    (name) => results.some((r) => r[name] !== null) && results.every((r) => r[name] === null || typeof r[name] === "number"),
  );

export const isTime = (value: unknown) => typeof value === "string" && /^\d{4}-\d\d-\d\d(T|$)/.test(value);

// formatKey shortens a time to its date, or to its minute. It keeps the zone of the report.
export function formatKey(value: unknown): string {
  if (typeof value !== "string") return JSON.stringify(value ?? null);
  return isTime(value) ? value.replace(/T(\d\d:\d\d):00\.0+(Z|[+-].*)?$/, " $1").replace(/ 00:00$/, "") : value;
}

export interface Series {
  name: string;
  points: { position: number; value: number }[];
}

// arrange gives each value of the key column a position, and makes a series of each value of the column
// `split`, which may be empty. Times are sorted. Results that would share a point get their own positions.
export function arrange(results: Result[], key: string, value: string, split: string): { labels: string[]; series: Series[] } {
  const time = (r: Result) => (isTime(r[key]) ? Date.parse(r[key] as string) : Number.MIN_SAFE_INTEGER);
  const labels: string[] = [];
  const positions = new Map<string, number>();
  const series = new Map<string, Series>();
  for (const r of [...results].sort((a, b) => time(a) - time(b))) {
    const name = split ? formatKey(r[split]) : value;
    const { points } = series.get(name) ?? series.set(name, { name, points: [] }).get(name)!;
    const id = JSON.stringify(r[key]);
    if (!positions.has(id) || points.some((p) => p.position === positions.get(id))) positions.set(id, labels.push(formatKey(r[key])) - 1);
    if (typeof r[value] === "number") points.push({ position: positions.get(id)!, value: r[value] });
  }
  for (const s of series.values()) s.points.sort((a, b) => a.position - b.position);
  return { labels, series: [...series.values()] };
}

// axisTicks returns evenly spaced round numbers that span zero and the values.
export function axisTicks(values: number[]): number[] {
  const low = Math.min(0, ...values);
  const high = Math.max(0, ...values) || (low < 0 ? 0 : 1);
  const least = Math.max(high / 5 - low / 5, 1e-300);
  const step = [1, 2, 5, 10].map((n) => n * 10 ** Math.floor(Math.log10(least))).find((n) => n >= least) ?? least;
  const first = Math.floor(low / step);
  return Array.from({ length: Math.ceil(high / step) - first + 1 }, (_, i) => (first + i) * step);
}
