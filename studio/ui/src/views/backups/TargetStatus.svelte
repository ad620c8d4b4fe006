<!--
  The state of each target of a backup schedule, and the result of the last verification of its
  files. A target is a place where backups are stored, such as a folder or an S3 bucket. The table
  shows the last three gaps of each target: periods for which it has no restore points.
-->
<script lang="ts">
  import { formatBytes, pluralize } from "../../lib/format";
  import Card from "../subscriptions/Card.svelte";
  import { lastBackupTime, unprotectedDuration, type Schedule, type Target, type BackupAction } from "./backups";
  import { formatLongDuration, formatLocal, parseTime, formatSince } from "./times";

  // `now` is the current time in Unix milliseconds.
  let { schedule, now, run }: { schedule: Schedule; now: number; run: (action: BackupAction) => void } = $props();

  // A continuous backup ships the log of transactions to its targets as they commit. A target
  // counts as behind if a write has waited longer than this to reach it.
  const LAG_SECONDS_MAX = 10;
  const LISTED_FILES_MAX = 10; // how many damaged files are listed

  // targetState returns the text and the CSS class of a target's tag in the State column. A
  // verification has one result for the whole schedule, so damaged files are attributed to a target
  // only if it is the only target.
  function targetState(target: Target): [label: string, tone: string] {
    if (schedule.Disabled) return ["Disabled", ""];
    if (target.Error) return ["Failing", "error"];
    if (!schedule.Live) return ["Unknown", "warning"];
    if (schedule.Targets.length === 1 && schedule.Verification?.Damaged.length) return ["Damaged files", "error"];
    if (!target.LastFull) return ["No backup yet", ""];
    return schedule.Definition.Continuous && (target.UnprotectedSec ?? 0) > LAG_SECONDS_MAX
      ? ["Behind", "warning"]
      : ["Working", "success"];
  }
</script>

<Card title="Targets">
  {#snippet tools()}
    <button class="button" disabled={schedule.Disabled || !!schedule.Running || !schedule.LastFull} onclick={() => run("Verify")}>
      Verify files
    </button>
  {/snippet}
  <div class="scroll-x">
    <table class="data-table">
      <thead>
        <tr>
          <th>Target</th><th>State</th><th class="optional">Last backup</th><th>Unprotected for</th>
        </tr>
      </thead>
      <tbody>
        {#each schedule.Targets as target (target.Target)}
          {const [label, tone] = $derived(targetState(target))}
          {const last = $derived(lastBackupTime([target]))}
          {const unprotectedMs = $derived(unprotectedDuration(schedule, target, now))}
          <tr>
            <td class="location">{target.Location}</td>
            <td><span class="tag {tone}">{label}</span></td>
            <td class="nowrap optional" title={last ? formatLocal(last) : undefined}>{last ? formatSince(last, now) : "–"}</td>
            <td class="nowrap">{unprotectedMs === undefined ? "–" : formatLongDuration(unprotectedMs)}</td>
          </tr>
          {#if target.Error || target.Gaps.length}
            <tr class="details">
              <td colspan="4">
                {#if target.Error}<p class="error">{target.Error}</p>{/if}
                {#each target.Gaps.slice(-3) as gap}
                  <p class={gap.To ? "muted" : "warning"}>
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
  {#if schedule.Verification}
    {const verification = $derived(schedule.Verification)}
    <div class="verified {verification.Ok ? 'muted' : 'error'}">
      {#if verification.Ok}<p>
          Verified {formatSince(parseTime(verification.At), now)}: {pluralize(verification.Files, "file")}, {formatBytes(
            verification.Bytes,
          )}, none damaged.
        </p>
      {:else if verification.Damaged.length}
        <p>
          Verification found {pluralize(verification.Damaged.length, "damaged or missing file")}
          {formatSince(parseTime(verification.At), now)}. Run a full backup to get intact restore points.
        </p>
        <ul aria-label="Damaged files">
          {#each verification.Damaged.slice(0, LISTED_FILES_MAX) as name}<li><code>{name}</code></li>{/each}
          {#if verification.Damaged.length > LISTED_FILES_MAX}<li>and {verification.Damaged.length - LISTED_FILES_MAX} more</li>{/if}
        </ul>
      {:else}<p>Verification failed {formatSince(parseTime(verification.At), now)}: {verification.Error}</p>{/if}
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
  .nowrap {
    white-space: nowrap;
  }
  tr:has(+ .details) > td {
    border-bottom: 0;
  }
  table.data-table .details > td {
    padding-top: 0;
  }
  .verified {
    padding: 8px 2px 0;
    border-top: 1px solid var(--border);
  }
  ul {
    margin: 4px 0 0;
    padding-left: 18px;
  }
</style>
