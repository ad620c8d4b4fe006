<!-- Charts of the time series that a query returns. -->
<script lang="ts">
  import Chart from "../../components/Chart.svelte";
  import { formatCount } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import type { Graph } from "./series";

  let { graphs }: { graphs: Graph[] } = $props();

  const CHARTS_MAX = 20; // the maximum number of charts to draw
</script>

<div class="graphs">
  {#if graphs.length > CHARTS_MAX}<p class="muted small">First {CHARTS_MAX} of {formatCount(graphs.length)} time series</p>{/if}
  <div class="cards">
    {#each graphs.slice(0, CHARTS_MAX) as { row, id, column, lines, data }, i (i)}
      <section class="card">
        <h2>
          {#if id}<a href={link("document", { id })}>{id}</a>{:else}Row {row}{/if}
          <span class="muted">{column}</span>
        </h2>
        <Chart axis={(v) => String(Number(v.toPrecision(6)))} label="{column} of {id || `row ${row}`} over time" {lines} {data} />
      </section>
    {/each}
  </div>
</div>

<style>
  .graphs {
    padding: 12px;
  }
  p {
    margin-bottom: 8px;
  }
  h2 span {
    font-weight: 400;
  }
</style>
