// Turns the server's history of metrics into charts.

import type { ChartCard } from "../../components/Charts.svelte";
import { formatBytes, formatCount, formatDuration, formatTime } from "../../lib/format";

type Values = (number | null)[]; // one for each time; null if the series had no value

export interface Series {
  Name: string;
  Type: "gauge" | "counter" | "histogram";
  Help: string;
  Labels: Record<string, string> | null;
  Values: Values; // cumulative for a counter
  P99?: Values; // for a histogram, in seconds
}

export interface History {
  Node: string;
  Times: string[] | null;
  Results: Series[];
}

// Panel describes the chart of one metric. Counters are drawn as rates, and histograms as their p99.
export interface Panel {
  title: string;
  metric: string;
  sumBy?: string; // draw a line for each value of this label, instead of each series
}

export const NODE_PANELS: Panel[] = [
  { title: "Requests per second", metric: "requests_total", sumBy: "code" },
  { title: "Request time, p99", metric: "request_duration_seconds" },
  { title: "CPU", metric: "cpu_used_ratio" },
  { title: "Memory", metric: "memory_bytes" },
  { title: "Disk time, p99", metric: "disk_duration_seconds" },
  { title: "Disk writes per second", metric: "disk_written_bytes_total" },
  { title: "Free disk space", metric: "disk_free_bytes" },
  { title: "Connections", metric: "connections" },
];

export const DATABASE_PANELS: Panel[] = [
  { title: "Documents", metric: "database_documents" },
  { title: "Queries per second", metric: "database_queries_total" },
  { title: "Commit time, p99", metric: "database_commit_duration_seconds" },
  { title: "Write stalls per second", metric: "database_stall_seconds_total" },
  { title: "Index lag", metric: "index_lag_seconds" },
  { title: "Indexing time per second", metric: "index_busy_seconds_total" },
  { title: "Replication lag", metric: "replication_lag_seconds" },
  { title: "Task backlog", metric: "task_lag_items" },
];

// A chart has at most one line for each color.
const COLORS = ["--accent", "--io-journal", "--io-sync", "--syntax-keyword", "--io-write", "--muted"];

// customPanel returns the panel for any metric, given one of its series.
export const customPanel = ({ Name, Type }: Series): Panel => ({
  title: Name + { gauge: "", counter: " per second", histogram: ", p99" }[Type],
  metric: Name,
});

// valueFormat returns the format for the unit in a metric's name.
function valueFormat(metric: string): (v: number) => string {
  if (metric.includes("_timestamp_")) return (v) => formatTime(new Date(v * 1000).toISOString());
  if (metric.includes("_bytes")) return formatBytes;
  if (metric.includes("_seconds")) return (v) => (v === 0 ? "0" : (v < 0 ? "-" : "") + formatDuration(Math.abs(v) * 1000));
  if (metric.endsWith("_ratio")) return (v) => `${Number((v * 100).toFixed(1))}%`;
  return (v) => formatCount(Number(v.toFixed(2)));
}

function plottedValues({ Type, Values, P99 }: Series, times: number[]): Values {
  if (Type === "gauge") return times.map((_, i) => Values[i] ?? null);
  // A percentile of 0 means that nothing was measured in the interval.
  if (Type === "histogram") return times.map((_, i) => P99?.[i] || null);
  return times.map((time, i) => {
    const [previous, value] = [Values[i - 1], Values[i]];
    if (previous == null || value == null || time === times[i - 1]) return null;
    // A counter that has decreased has started again from zero.
    return (value < previous ? value : value - previous) / (time - times[i - 1]!);
  });
}

// toChart returns the chart of a panel, or null if its metric has no series. times are in Unix
// seconds. The names of the lines omit hiddenLabel.
export function toChart(panel: Panel, results: Series[], times: number[], hiddenLabel: string): ChartCard | null {
  const byName = new Map<string, Values>();
  for (const series of results.filter((s) => s.Name === panel.metric)) {
    const labels = Object.entries(series.Labels ?? {}).filter(([label]) => (panel.sumBy ? label === panel.sumBy : label !== hiddenLabel));
    const name = labels.map(([, value]) => value).join(" ") || "Value";
    const sum = byName.get(name) ?? [];
    byName.set(
      name,
      plottedValues(series, times).map((v, i) => (v === null ? (sum[i] ?? null) : v + (sum[i] ?? 0))),
    );
  }
  if (byName.size === 0) return null;
  const shown = [...byName]
    .map(([name, values]) => ({ name, values, peak: Math.max(0, ...values.map((v) => Math.abs(v ?? 0))) }))
    .sort((a, b) => b.peak - a.peak)
    .slice(0, COLORS.length)
    .sort((a, b) => a.name.localeCompare(b.name));
  return {
    title: panel.title + (shown.length < byName.size ? ` (top ${shown.length} of ${byName.size})` : ""),
    lines: shown.map(({ name }, i) => ({ name, color: COLORS[i]! })),
    values: shown.map(({ values }) => values),
    axis: valueFormat(panel.metric),
    binary: panel.metric.includes("_bytes"),
  };
}
