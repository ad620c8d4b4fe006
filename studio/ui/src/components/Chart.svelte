<!--
  A line chart over time, drawn by uPlot. Dragging zooms in, and a double click resets the zoom. The
  parent can pass new data as often as it likes.
-->
<script lang="ts" module>
  export interface ChartSeries {
    name: string;
    color: string; // a CSS variable from app.css, such as "--success"
    value?: (v: number) => string; // formats a value for the legend
  }

  const POWERS_OF_TWO = Array.from({ length: 50 }, (_, i) => 2 ** i);

  // TIME_STEPS holds the possible distances between time labels, in seconds. The steps of uPlot
  // jump from one minute to five, which leaves a narrow chart of five minutes with a single label.
  const TIME_STEPS = [
    ...[0.001, 0.01, 0.1, 0.5, 1, 2, 5, 10, 15, 20, 30],
    ...[1, 2, 5, 10, 15, 20, 30].map((minutes) => minutes * 60),
    ...[1, 2, 3, 6, 12].map((hours) => hours * 3600),
    ...[1, 2, 4, 7, 15, 30, 60, 90, 180].map((days) => days * 86_400),
    ...[1, 2, 5, 10, 25, 50, 100].map((years) => years * 365 * 86_400),
  ];
  const TIME_LABEL_WIDTH = 76; // in pixels

  // valueAxisWidth returns a width in pixels that fits the longest label, at 7 pixels per
  // character.
  const valueAxisWidth = (_: unknown, labels: string[] | null) => Math.max(56, ...(labels ?? []).map((label) => 20 + 7 * label.length));

  const DATE_LINE = "\n{YYYY}-{MM}-{DD}";
  // tickFormat returns one row of TICK_FORMATS. After the step and the usual format, uPlot expects
  // the formats for the first tick of a new year, month, day, hour, minute and second; null means
  // none. `year` and `date` fill the first and third of these. The final 1 makes uPlot append such
  // a format to the usual one, instead of replacing it.
  const tickFormat = (minStepSeconds: number, format: string, year: string | null, date: string | null) => [
    minStepSeconds,
    format,
    year,
    null,
    date,
    null,
    null,
    null,
    1,
  ];

  // TICK_FORMATS holds the label formats of the time axis, in uPlot's notation. Each format applies
  // to tick steps of at least the given number of seconds. The first tick of a new day also shows
  // the date.
  const TICK_FORMATS = [
    tickFormat(365 * 86_400, "{YYYY}", null, null),
    tickFormat(28 * 86_400, "{YYYY}-{MM}", null, null),
    tickFormat(86_400, "{MM}-{DD}", "\n{YYYY}", null),
    tickFormat(60, "{HH}:{mm}", DATE_LINE, DATE_LINE),
    tickFormat(1, "{HH}:{mm}:{ss}", DATE_LINE, DATE_LINE),
    tickFormat(0.001, "{HH}:{mm}:{ss}.{fff}", DATE_LINE, DATE_LINE),
  ];
</script>

<script lang="ts">
  import { untrack } from "svelte";
  import uPlot from "uplot";
  import "uplot/dist/uPlot.min.css";

  import { formatTime } from "../lib/format";
  import { theme } from "../lib/preferences.svelte";

  let {
    label,
    lines,
    data,
    height = 180,
    axis = String,
    binary = false,
    startAtZero = false,
    onZoom,
  }: {
    label: string;
    lines: ChartSeries[];
    data: (number | null)[][]; // the times in Unix seconds, then the values of each line
    height?: number; // in pixels
    axis?: (v: number) => string; // formats the labels of the y-axis
    binary?: boolean; // the values are bytes, so ticks are at powers of two
    startAtZero?: boolean; // the y-axis includes 0
    // onZoom receives the visible time range, in Unix seconds, whenever it changes for any reason.
    onZoom?: (from: number, to: number) => void;
  } = $props();

  let container: HTMLDivElement;
  let width = $state(600);
  let plot: uPlot | undefined;

  let isZoomed = false; // the user has zoomed in, and new data must not reset the zoom

  const cssColor = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

  // isWithinDay reports whether the data covers less than 24 hours. The legend then omits the date,
  // which is the first 11 characters of a formatted time.
  const isWithinDay = () => (data[0]!.at(-1) ?? 0) - (data[0]![0] ?? 0) < 86_400;

  // legendValue returns the function with which uPlot formats the legend entry of a line. uPlot
  // passes i, the index of the point under the pointer. While the pointer is outside the chart, i
  // is null, and the legend shows the latest value.
  const legendValue = (format: (v: number) => string) => (u: uPlot, _: number | null, line: number, i: number | null) => {
    const v = u.data[line]?.at(i ?? -1);
    return v == null ? "–" : format(v);
  };

  function plotOptions(): uPlot.Options {
    const axisStyle = {
      stroke: cssColor("--muted"),
      grid: { stroke: cssColor("--border"), width: 1 },
      ticks: { stroke: cssColor("--border"), width: 1 },
    };
    return {
      width,
      height,
      padding: [null, 28, null, null], // room for half of the last time label
      series: [
        { label: "Time", value: legendValue((v) => formatTime(new Date(v * 1000).toISOString()).slice(isWithinDay() ? 11 : 0)) },
        ...lines.map((l) => ({ label: l.name, stroke: cssColor(l.color), width: 1.5, value: legendValue(l.value ?? axis) })),
      ],
      axes: [
        { ...axisStyle, space: TIME_LABEL_WIDTH, incrs: TIME_STEPS, values: TICK_FORMATS as uPlot.Axis.Values },
        { ...axisStyle, size: valueAxisWidth, values: (_, ticks) => ticks.map(axis), ...(binary && { incrs: POWERS_OF_TWO }) },
      ],
      scales: {
        // with a single point, uPlot would show a range of years
        x: { range: (u, min, max) => (u.data[0]?.length === 1 ? [u.data[0][0]! - 30, u.data[0][0]! + 30] : [min, max]) },
        ...(startAtZero && {
          y: { range: (_: uPlot, min: number, max: number): uPlot.Range.MinMax => [Math.min(0, min * 1.1), Math.max(0, max * 1.1) || 1] },
        }),
      },
      cursor: {
        bind: {
          dblclick: (_u, _target, defaultHandler) => (event) => {
            isZoomed = false;
            return defaultHandler(event);
          },
        },
      },
      hooks: {
        setSelect: [(u) => (isZoomed ||= u.select.width > 0)],
        setScale: [(u, key) => key === "x" && onZoom?.(u.scales.x!.min!, u.scales.x!.max!)],
      },
    };
  }

  // Colors are painted on a canvas, not applied by CSS, so a change of the theme or the lines
  // recreates the plot.
  //
  // A parent may take the `lines` prop from an object that it rebuilds with each update, as Charts
  // does. An effect that read the prop would then run every time. linesKey changes only if the
  // names or colors of the lines do.
  const linesKey = $derived(JSON.stringify(lines));
  $effect(() => {
    void [theme.current, linesKey];
    plot = untrack(() => new uPlot(plotOptions(), data as uPlot.AlignedData, container));
    return () => plot?.destroy();
  });
  $effect(() => {
    plot?.setData(data as uPlot.AlignedData, !isZoomed);
    if (isZoomed) plot?.redraw();
    plot?.setLegend({}, false); // update the latest values in the legend
  });
  $effect(() => plot?.setSize({ width, height }));
</script>

<div class="chart" role="img" aria-label={label} bind:this={container} bind:clientWidth={width}></div>

<style>
  .chart {
    min-width: 0;
    overflow: hidden;
  }
  .chart :global(.u-legend) {
    font-size: var(--font-size-sm);
    text-align: left;
  }
</style>
