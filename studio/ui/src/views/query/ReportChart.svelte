<!-- A bar or line chart of the results of a grouping. -->
<script lang="ts">
  import { arrange, axisTicks, columnNames, isTime, numericColumns } from "./report-chart";

  let { results }: { results: Record<string, unknown>[] } = $props();

  const HEIGHT = 330;
  const MARGIN = { left: 70, right: 16, top: 12, bottom: 90 };
  const LABEL_SPACING = 22; // in pixels
  const LABEL_CHARS_MAX = 18;

  const columns = $derived(columnNames(results));
  const numbers = $derived(numericColumns(results));
  // The user can override each of these defaults.
  let key = $derived(
    columns.find((name) => results.some((r) => isTime(r[name]))) ??
      (numbers.length > 1 ? columns[0] : columns.find((name) => !numbers.includes(name))) ??
      columns[0]!,
  );
  let value = $derived(numbers.find((name) => name !== key) ?? numbers[0]!);
  const hasRepeatedKeys = $derived(new Set(results.map((r) => r[key])).size < results.length);
  let split = $derived((hasRepeatedKeys && columns.find((name) => name !== key && !numbers.includes(name))) || "");
  let kind = $derived(results.some((r) => isTime(r[key])) ? "Line" : "Bar");

  let width = $state(800);
  const { labels, series } = $derived(arrange(results, key, value, split));
  const ticks = $derived(axisTicks(series.flatMap((s) => s.points.map((p) => p.value))));
  const slotWidth = $derived(Math.max(width - MARGIN.left - MARGIN.right, 1) / labels.length);
  const barWidth = $derived(Math.min((0.8 * slotWidth) / series.length, 80));

  const x = (position: number) => MARGIN.left + (position + 0.5) * slotWidth;
  const y = (v: number) => MARGIN.top + ((ticks.at(-1)! - v) / (ticks.at(-1)! - ticks[0]!)) * (HEIGHT - MARGIN.top - MARGIN.bottom);
  const color = (i: number) => (i === 0 ? "var(--accent)" : `hsl(${220 + i * 137.5} 60% 48%)`);
  const shorten = (label: string) => (label.length > LABEL_CHARS_MAX ? `${label.slice(0, LABEL_CHARS_MAX - 1)}…` : label);
  const tickFormat = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 4 });
</script>

{#snippet options(names: string[])}
  {#each names as name (name)}<option value={name}>{name || "nothing"}</option>{/each}
{/snippet}

<div class="choices">
  <label>Type <select class="input" bind:value={kind}>{@render options(["Bar", "Line"])}</select></label>
  <label>Show <select class="input" bind:value>{@render options(numbers)}</select></label>
  <label>For each <select class="input" bind:value={key}>{@render options(columns)}</select></label>
  <label>Split by <select class="input" bind:value={split}>{@render options(["", ...columns])}</select></label>
</div>
<div bind:clientWidth={width}>
  <svg width="100%" height={HEIGHT} role="img" aria-label="{kind} chart of {value} for each {key}">
    {#each ticks as tick, i (i)}
      <line x1={MARGIN.left} x2={width - MARGIN.right} y1={y(tick)} y2={y(tick)} />
      <text x={MARGIN.left - 8} y={y(tick) + 4}>{tickFormat.format(tick)}</text>
    {/each}
    {#each labels as label, i (i)}
      {#if i % Math.ceil(LABEL_SPACING / slotWidth) === 0}
        <text transform="translate({x(i)} {HEIGHT - MARGIN.bottom + 14}) rotate(-40)">{shorten(label)}</text>
      {/if}
    {/each}
    {#each series as { name, points }, s (name)}
      <g style:color={color(s)}>
        {#if kind === "Line"}<polyline points={points.map((p) => `${x(p.position)},${y(p.value)}`).join(" ")} />{/if}
        {#each points as p (p.position)}
          <g>
            <title>{labels[p.position]}, {name}: {p.value}</title>
            {#if kind === "Line"}
              <circle cx={x(p.position)} cy={y(p.value)} r="3" />
            {:else}
              <rect
                x={x(p.position) + (s - series.length / 2) * barWidth}
                y={y(Math.max(p.value, 0))}
                width={barWidth}
                height={Math.abs(y(p.value) - y(0))}
              />
            {/if}
          </g>
        {/each}
      </g>
    {/each}
  </svg>
</div>
{#if split}
  <div class="choices small">
    {#each series as { name }, s (name)}<span><i style:background={color(s)}></i> {name}</span>{/each}
  </div>
{/if}

<style>
  .choices {
    display: flex;
    flex-wrap: wrap;
    gap: 4px 16px;
    padding: 8px 12px;
  }
  select {
    width: auto;
  }
  i {
    display: inline-block;
    width: 10px;
    height: 10px;
  }
  line {
    stroke: var(--border);
  }
  text {
    fill: var(--muted);
    font-size: var(--font-size-sm);
    text-anchor: end;
  }
  rect,
  circle {
    fill: currentColor;
  }
  polyline {
    fill: none;
    stroke: currentColor;
    stroke-width: 2;
  }
</style>
