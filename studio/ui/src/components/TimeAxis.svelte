<!-- The time axis above the rows of a timeline. -->
<script lang="ts">
  import { formatClock } from "../lib/format";
  import type { TimeRange } from "../lib/timeline.svelte";

  let { span }: { span: TimeRange } = $props();

  const TICK_SPACING_MIN = 110; // in pixels
  // The possible intervals between ticks.
  const TICK_STEPS_MS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1e3, 2e3, 5e3, 10e3, 30e3, 60e3, 120e3, 300e3, 600e3, 1800e3, 3600e3];

  let width = $state(0);
  // The ticks use the shortest step that leaves enough space between them, or four hours if none
  // does. With a step of a second or more, the labels omit the milliseconds.
  const ticks = $derived.by(() => {
    const msPerPixel = (span.to - span.from) / Math.max(1, width);
    const step = TICK_STEPS_MS.find((s) => s / msPerPixel >= TICK_SPACING_MIN) ?? 4 * 3600e3;
    const list = [];
    for (let at = Math.ceil(span.from / step) * step; at < span.to; at += step) {
      list.push({ at, x: (at - span.from) / msPerPixel, text: step < 1000 ? formatClock(at) : formatClock(at).slice(0, 8) });
    }
    return list;
  });
</script>

<div class="axis small muted" bind:clientWidth={width}>
  {#each ticks as tick (tick.at)}<span style:transform="translateX({tick.x}px)">{tick.text}</span>{/each}
</div>

<style>
  .axis {
    position: relative;
    height: 24px;
    border-bottom: 1px solid var(--border);
  }
  span {
    position: absolute;
    left: 0;
    height: 10000px; /* the grid line runs through all rows */
    padding: 3px 0 0 4px;
    border-left: 1px solid var(--border);
    pointer-events: none;
    line-height: 21px;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }
</style>
