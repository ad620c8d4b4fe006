// Converts the time series in query results to chart lines, from either raw entries or aggregates
// per interval.

import type { ChartSeries } from "../../components/Chart.svelte";

export interface Graph {
  row: number; // 1-based
  id: string; // the document ID, or "" if the row has none
  column: string; // "" if the row itself is the time series
  lines: ChartSeries[];
  data: (number | null)[][]; // in the format of Chart's data prop
}

interface SeriesPoint {
  Timestamp?: string; // set for a raw entry
  From?: string; // set for an aggregated interval
  Key?: string | null; // the group, if the query groups the entries by something other than time
  Values?: number[]; // the numbers of a raw entry, which can have several
  // Aggregates such as Min or Average, each with one number for each position in Values.
  [aggregate: string]: unknown;
}

// A graph has at most one line per color; further lines are omitted.
const COLORS = ["--accent", "--success", "--syntax-number", "--error", "--syntax-keyword", "--warning"];
// The magnitude of these aggregates is unrelated to the magnitude of the values, so they would
// distort a chart that they share with the others.
const OFF_SCALE_AGGREGATES = ["Count", "Sum", "Slope", "StandardDeviation"];

// namedValues yields the numbers of a point, each with the name of its line, such as "Min", or "Min
// 2" for the second number. It skips OFF_SCALE_AGGREGATES, unless the point has nothing else; then
// it yields only the last of them.
function* namedValues(point: SeriesPoint): Generator<[string, number]> {
  const all = point.Values ? [["Value", point.Values] as const] : Object.entries(point).filter(([, numbers]) => Array.isArray(numbers));
  const comparable = all.filter(([name]) => !OFF_SCALE_AGGREGATES.includes(name));
  for (const [name, numbers] of comparable.length > 0 ? comparable : all.slice(-1)) {
    const line = point.Key ? `${point.Key}: ${name}` : name;
    for (const [i, number] of (numbers as number[]).entries()) yield [i ? `${line} ${i + 1}` : line, number];
  }
}

function buildGraph(points: SeriesPoint[]): Pick<Graph, "lines" | "data"> {
  const times = [...new Set(points.map((p) => Date.parse((p.Timestamp ?? p.From)!) / 1000))].sort((a, b) => a - b);
  const indexByTime = new Map(times.map((time, i) => [time, i]));
  const values = new Map<string, (number | null)[]>();
  for (const point of points) {
    for (const [name, number] of namedValues(point)) {
      // A value stays undefined at times that belong only to another line. The chart connects the
      // line across them.
      if (!values.has(name) && values.size < COLORS.length) values.set(name, new Array(times.length));
      const line = values.get(name);
      if (line) line[indexByTime.get(Date.parse((point.Timestamp ?? point.From)!) / 1000)!] = number;
    }
  }
  const lines = [...values.keys()].map((name, i) => ({ name, color: COLORS[i]! }));
  return { lines, data: [times, ...values.values()] };
}

const isSeries = (value: any) =>
  Array.isArray(value?.Results) && value.Results.length > 1 && (value.Results[0].Timestamp ?? value.Results[0].From) !== undefined;

// findGraphs returns the time series that have more than one point. The table is enough for a
// single point.
export const findGraphs = (rows: any[]): Graph[] =>
  rows.flatMap((value, i) => {
    const row = { row: i + 1, id: value?.["@metadata"]?.["@id"] ?? "" };
    if (isSeries(value)) return [{ ...row, column: "", ...buildGraph(value.Results) }];
    return Object.entries<any>(value ?? {}).flatMap(([column, v]) => (isSeries(v) ? [{ ...row, column, ...buildGraph(v.Results) }] : []));
  });
