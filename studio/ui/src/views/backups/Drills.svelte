<!-- The latest restore drills of a schedule. A drill is a test restore into a temporary folder. -->
<script lang="ts">
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { formatDuration } from "../../lib/format";
  import Card from "../subscriptions/Card.svelte";
  import type { Schedule, BackupAction } from "./backups";
  import { TARGETS } from "./targets";
  import { formatLocal, parseTime, formatSince, withLocalTimes } from "./times";

  let { schedule, now, run }: { schedule: Schedule; now: number; run: (action: BackupAction) => void } = $props();
</script>

<Card title="Restore drills">
  {#snippet tools()}
    <button class="button" disabled={schedule.Disabled || !!schedule.Running || !schedule.LastFull} onclick={() => run("Drill")}>
      Run a drill
    </button>
  {/snippet}
  {#if schedule.Drills.length}
    <HorizontalScroll>
      <table class="data-table">
        <thead><tr><th>When</th><th class="optional">Target</th><th>Result</th><th class="number optional">Took</th></tr></thead>
        <tbody>
          {#each schedule.Drills as drill}
            <tr>
              <td class="timestamp" title={formatLocal(parseTime(drill.At))}>{formatSince(parseTime(drill.At), now)}</td>
              <td class="optional">{TARGETS[drill.Target]?.title}</td>
              <td class="result">
                <span class={drill.Ok ? "success" : "error"}>{drill.Ok ? "Passed:" : "Failed:"}</span>
                {withLocalTimes(drill.Error ?? drill.Summary)}
              </td>
              <td class="number optional">{drill.DurationInMs ? formatDuration(drill.DurationInMs) : "–"}</td>
            </tr>
          {/each}
        </tbody>
      </table>
    </HorizontalScroll>
  {:else}
    <p class="muted">No drills yet. A drill restores the latest backup into a temporary folder, and compares it with the database.</p>
  {/if}
</Card>

<style>
  .timestamp {
    white-space: nowrap;
  }
  .result {
    width: 100%;
    overflow-wrap: anywhere;
  }
</style>
