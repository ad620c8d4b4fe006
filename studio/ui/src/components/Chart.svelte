<!-- Lines over time, drawn by uPlot: zoom by dragging, a double click shows everything again. The owner gives new data as often as it likes. -->
<script lang="ts" module>
  export interface Line {
    name: string;
    colour: string; // a variable of app.css: "--good"
    value?: (v: number) => string; // for the legend
  }

  const POWERS = Array.from({ length: 50 }, (_, i) => 2 ** i);

  // MARKS are texts below the times, for steps from so many seconds on; a new day has its date below. The form is that of uPlot.
  const day = "\n{YYYY}-{MM}-{DD}";
  const marks = (from: number, text: string, year: string | null, date: string | null) => [
    from,
    text,
    year,
    null,
    date,
    null,
    null,
    null,
    1,
  ];
  const MARKS = [
    marks(365 * 86_400, "{YYYY}", null, null),
    marks(28 * 86_400, "{YYYY}-{MM}", null, null),
    marks(86_400, "{MM}-{DD}", "\n{YYYY}", null),
    marks(60, "{HH}:{mm}", day, day),
    marks(1, "{HH}:{mm}:{ss}", day, day),
    marks(0.001, "{HH}:{mm}:{ss}.{fff}", day, day),
  ];
</script>

<script lang="ts">
  import { untrack } from "svelte";
  import uPlot from "uplot";
  import "uplot/dist/uPlot.min.css";

  import { time } from "../lib/format";
  import { theme } from "../lib/settings.svelte";

  let {
    label,
    lines,
    data,
    height = 180,
    axis = String,
    binary = false,
    zero = false,
    zoomed,
  }: {
    label: string;
    lines: Line[];
    data: (number | null)[][]; // seconds since 1970, then the values of each line
    height?: number; // pixels
    axis?: (v: number) => string; // the figures at the left
    binary?: boolean; // they are bytes: marks at powers of two
    zero?: boolean; // the axis begins at 0, for what is never less
    zoomed?: (from: number, to: number) => void; // seconds
  } = $props();

  let box: HTMLDivElement;
  let width = $state(600);
  let plot: uPlot | undefined;

  let chosen = false; // a part of the time: new data does not take it away

  const colour = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

  const isWithinDay = () => (data[0]!.at(-1) ?? 0) - (data[0]![0] ?? 0) < 86_400;

  // newest makes the legend tell the last value as long as the pointer is elsewhere.
  const newest = (text: (v: number) => string) => (u: uPlot, _: number | null, line: number, i: number | null) => {
    const v = u.data[line]?.at(i ?? -1);
    return v == null ? "–" : text(v);
  };

  function options(): uPlot.Options {
    const side = { stroke: colour("--soft"), grid: { stroke: colour("--line"), width: 1 }, ticks: { stroke: colour("--line"), width: 1 } };
    return {
      width,
      height,
      padding: [null, 28, null, null], // half of the last time
      series: [
        { label: "Time", value: newest((v) => time(new Date(v * 1000).toISOString()).slice(isWithinDay() ? 11 : 0)) },
        ...lines.map((l) => ({ label: l.name, stroke: colour(l.colour), width: 1.5, value: newest(l.value ?? axis) })),
      ],
      axes: [
        { ...side, space: 84, values: MARKS as uPlot.Axis.Values },
        { ...side, size: 72, values: (_, marks) => marks.map(axis), ...(binary && { incrs: POWERS }) },
      ],
      scales: {
        x: { range: (u, min, max) => (u.data[0]?.length === 1 ? [u.data[0][0]! - 30, u.data[0][0]! + 30] : [min, max]) }, // uPlot would show years
        ...(zero && { y: { range: (_: uPlot, _min: number, max: number): uPlot.Range.MinMax => [0, max * 1.1 || 1] } }),
      },
      cursor: {
        bind: {
          dblclick: (_u, _target, all) => (event) => {
            chosen = false;
            return all(event);
          },
        },
      },
      hooks: {
        setSelect: [(u) => (chosen ||= u.select.width > 0)],
        setScale: [(u, key) => key === "x" && zoomed?.(u.scales.x!.min!, u.scales.x!.max!)],
      },
    };
  }

  // Colours are drawn, not styled: a change of the theme or of the lines makes a new plot.
  const same = $derived(lines); // unlike the property, it doesn't change with the object that it is part of
  $effect(() => {
    void [theme.now, same];
    plot = untrack(() => new uPlot(options(), data as uPlot.AlignedData, box));
    return () => plot?.destroy();
  });
  $effect(() => {
    plot?.setData(data as uPlot.AlignedData, !chosen);
    if (chosen) plot?.redraw();
    plot?.setLegend({}, false); // which tells the last values
  });
  $effect(() => plot?.setSize({ width, height }));
</script>

<div class="chart" role="img" aria-label={label} bind:this={box} bind:clientWidth={width}></div>

<style>
  .chart {
    min-width: 0;
    overflow: hidden;
  }
  .chart :global(.u-legend) {
    font-size: var(--small);
    text-align: left;
  }
</style>
