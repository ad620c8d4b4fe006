<!-- The state of each target of a schedule, and the result of the last verification. -->
<script lang="ts">
  import { formatBytes, pluralize } from "../../lib/format";
  import Card from "../subscriptions/Card.svelte";
  import { lastBackup, unprotectedDuration, type Schedule, type Target, type BackupAction } from "./backups";
  import { formatLongDuration, formatLocal, parseTime, formatSince } from "./times";

  let { schedule: s, now, run }: { schedule: Schedule; now: number; run: (work: BackupAction) => void } = $props();

  const LAG_SECONDS_MAX = 10; // the maximum lag that the continuous log promises
  const LISTED_FILES_MAX = 10; // how many damaged files are listed

  function stateOf(t: Target): [label: string, tone: string] {
    if (s.Disabled) return ["Disabled", ""];
    if (t.Error) return ["Failing", "bad"];
    if (!s.Live) return ["Unknown", "warn"];
    if (s.Targets.length === 1 && s.Verification?.Damaged.length) return ["Damaged files", "bad"];
    if (!t.LastFull) return ["No backup yet", ""];
    return s.Definition.Continuous && (t.UnprotectedSec ?? 0) > LAG_SECONDS_MAX ? ["Behind", "warn"] : ["Working", "good"];
  }
</script>

<Card title="Targets">
  {#snippet tools()}
    <button class="button" disabled={s.Disabled || !!s.Running || !s.LastFull} onclick={() => run("Verify")}>Verify files</button>
  {/snippet}
  <div class="sideways">
    <table class="plain">
      <thead>
        <tr>
          <th>Target</th><th>State</th><th class="optional">Last backup</th><th>Unprotected for</th>
        </tr>
      </thead>
      <tbody>
        {#each s.Targets as t (t.Target)}
          {@const [label, tone] = stateOf(t)}
          {@const last = lastBackup([t])}
          {@const unprotectedMs = unprotectedDuration(s, t, now)}
          <tr>
            <td class="location">{t.Location}</td>
            <td><span class="tag {tone}">{label}</span></td>
            <td class="whole optional" title={last ? formatLocal(last) : undefined}>{last ? formatSince(last, now) : "–"}</td>
            <td class="whole">{unprotectedMs === undefined ? "–" : formatLongDuration(unprotectedMs)}</td>
          </tr>
          {#if t.Error || t.Gaps.length}
            <tr class="details">
              <td colspan="4">
                {#if t.Error}<p class="bad">{t.Error}</p>{/if}
                {#each t.Gaps.slice(-3) as gap}
                  <p class={gap.To ? "soft" : "warn"}>
                    No restore points {gap.To
                      ? `from ${formatLocal(parseTime(gap.From))} to ${formatLocal(parseTime(gap.To))}`
                      : `since ${formatLocal(parseTime(gap.From))}`}: {gap.Reason}
                  </p>
                {/each}
              </td>
            </tr>
          {/if}
        {/each}
      </tbody>
    </table>
  </div>
  {#if s.Verification}
    {@const v = s.Verification}
    <div class="verified {v.Ok ? 'soft' : 'bad'}">
      {#if v.Ok}<p>Verified {formatSince(parseTime(v.At), now)}: {pluralize(v.Files, "file")}, {formatBytes(v.Bytes)}, none damaged.</p>
      {:else if v.Damaged.length}
        <p>
          Verification found {pluralize(v.Damaged.length, "damaged or missing file")}
          {formatSince(parseTime(v.At), now)}. Run a full backup to get intact restore points.
        </p>
        <ul aria-label="Damaged files">
          {#each v.Damaged.slice(0, LISTED_FILES_MAX) as name}<li><code>{name}</code></li>{/each}
          {#if v.Damaged.length > LISTED_FILES_MAX}<li>and {v.Damaged.length - LISTED_FILES_MAX} more</li>{/if}
        </ul>
      {:else}<p>Verification failed {formatSince(parseTime(v.At), now)}: {v.Error}</p>{/if}
    </div>
  {/if}
</Card>

<style>
  .location {
    min-width: 110px;
  }
  .location,
  .details,
  .verified {
    overflow-wrap: anywhere;
  }
  .whole {
    white-space: nowrap;
  }
  tr:has(+ .details) > td {
    border-bottom: 0;
  }
  table.plain .details > td {
    padding-top: 0;
  }
  .verified {
    padding: 8px 2px 0;
    border-top: 1px solid var(--line);
  }
  ul {
    margin: 4px 0 0;
    padding-left: 18px;
  }
</style>
