<!-- Several charts over the same times, each in its own card. -->
<script lang="ts" module>
  import type { ChartSeries } from "./Chart.svelte";

  export interface ChartCard {
    title: string;
    link?: string; // URL of the view with more details
    lines: ChartSeries[];
    values: (number | null)[][]; // for each line, one value per entry of the `times` prop
    axis: (v: number) => string; // formats the labels of the y-axis
    binary?: boolean; // the values are bytes, so ticks are at powers of two
  }
</script>

<script lang="ts">
  import Chart from "./Chart.svelte";

  // times are in Unix seconds, and height is in pixels
  let { times, charts, height = 170 }: { times: number[]; charts: ChartCard[]; height?: number } = $props();
</script>

<div class="cards">
  {#each charts as { title, link, lines, values, axis, binary } (title)}
    <section class="card">
      <h2>
        {#if link}<a href={link}>{title}</a>{:else}{title}{/if}
      </h2>
      <Chart label="{title} over time" data={[times, ...values]} {lines} {axis} {binary} {height} startAtZero />
    </section>
  {/each}
</div>
