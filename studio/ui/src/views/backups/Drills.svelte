<!-- The latest restore drills of a schedule. A drill is a test restore into a temporary folder. -->
<script lang="ts">
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { formatDuration } from "../../lib/format";
  import Card from "../subscriptions/Card.svelte";
  import type { Schedule, BackupAction } from "./backups";
  import { TARGETS } from "./targets";
  import { formatLocal, parseTime, formatSince, withLocalTimes } from "./times";

  let { schedule: s, now, run }: { schedule: Schedule; now: number; run: (work: BackupAction) => void } = $props();
</script>

<Card title="Restore drills">
  {#snippet tools()}
    <button class="button" disabled={s.Disabled || !!s.Running || !s.LastFull} onclick={() => run("Drill")}>Run a drill</button>
  {/snippet}
  {#if s.Drills.length}
    <HorizontalScroll>
      <table class="plain">
        <thead><tr><th>When</th><th class="optional">Target</th><th>Result</th><th class="number optional">Took</th></tr></thead>
        <tbody>
          {#each s.Drills as d}
            <tr>
              <td class="when" title={formatLocal(parseTime(d.At))}>{formatSince(parseTime(d.At), now)}</td>
              <td class="optional">{TARGETS[d.Target]?.title}</td>
              <td class="result">
                <span class={d.Ok ? "good" : "bad"}>{d.Ok ? "Passed:" : "Failed:"}</span>
                {withLocalTimes(d.Error ?? d.Summary)}
              </td>
              <td class="number optional">{d.DurationInMs ? formatDuration(d.DurationInMs) : "–"}</td>
            </tr>
          {/each}
        </tbody>
      </table>
    </HorizontalScroll>
  {:else}
    <p class="soft">No drills yet. A drill restores the latest backup into a temporary folder, and compares it with the database.</p>
  {/if}
</Card>

<style>
  .when {
    white-space: nowrap;
  }
  .result {
    width: 100%;
    overflow-wrap: anywhere;
  }
</style>
