<!-- The timing breakdown of a query, with each step indented below its parent. -->
<script lang="ts">
  import type { Timing } from "./run.svelte";

  let { timing }: { timing: Timing } = $props();

  interface Step {
    name: string;
    depth: number;
    ms: number;
  }

  function flatten(name: string, t: Timing, depth: number): Step[] {
    return [{ name, depth, ms: t.DurationInMs }, ...Object.entries(t.Timings ?? {}).flatMap(([n, part]) => flatten(n, part, depth + 1))];
  }
  const steps = $derived(flatten("Query", timing, 0));
  const totalMs = $derived(Math.max(timing.DurationInMs, 1));
</script>

<table class="data-table">
  <thead>
    <tr><th>Step</th><th class="number">Milliseconds</th><th class="percent-bar"><span class="visually-hidden">Share</span></th></tr>
  </thead>
  <tbody>
    {#each steps as part, i (i)}
      <tr>
        <td style:padding-left="{12 + part.depth * 20}px">{part.name}</td>
        <td class="number">{part.ms}</td>
        <td class="percent-bar"><i style:width="{Math.min(100, (100 * part.ms) / totalMs)}%"></i></td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .data-table {
    max-width: 760px;
  }
  .percent-bar {
    width: 45%;
  }
  .percent-bar i {
    display: block;
    height: 10px;
    border-radius: 2px;
    background: var(--accent);
  }
</style>
