<!-- The steps of a query, with the rows that each has passed on and the time that it took. -->
<script lang="ts">
  import { formatCount } from "../../lib/format";
  import type { Step } from "./run.svelte";

  let { steps }: { steps: Step[] } = $props();
</script>

<table class="data-table" aria-label="Steps">
  <thead><tr><th>Step</th><th class="number">Rows</th><th class="number">Milliseconds</th></tr></thead>
  <tbody>
    {#each steps as step, i (i)}
      <tr>
        <td><b>{step.Name}</b> <span class="mono">{step.Detail}</span></td><td class="number">{formatCount(step.Rows)}</td><td
          class="number"
        >
          {step.DurationInMs.toFixed(1)}
        </td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    max-width: 760px;
    margin-bottom: 16px;
  }
</style>
