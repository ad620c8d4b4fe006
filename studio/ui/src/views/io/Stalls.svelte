<!--
  The commits of the last few minutes that stalled writes the longest, with the likely cause that
  the server observed.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { databasePath } from "../../lib/api";
  import { formatBytes, formatClock, formatCount, formatDuration, parseTimestamp } from "../../lib/format";
  import { PolledResource } from "../../lib/polled.svelte";

  interface Stall {
    Start: string;
    Duration: number; // in milliseconds
    Commands: number; // the number of write requests that were committed together
    Size: number; // the size of their documents, in bytes
    Cause: string; // a key of CAUSES
    Index?: string; // the index that was being written, if Cause is "Index"
  }

  // show moves the timeline to a stall. start is in Unix milliseconds, and duration in
  // milliseconds.
  let { db, show }: { db: string; show: (start: number, duration: number) => void } = $props();

  const CAUSES: Record<string, [name: string, explanation: string]> = {
    Flush: ["Flush", "The disk was writing the data file."],
    Sync: ["Sync", "The disk was syncing a file."],
    NewJournal: ["New journal", "The next journal file was being prepared."],
    Index: ["Index", "The disk was writing an index."],
    Disk: ["Slow disk", "Nothing else in this database used the disk. Check other databases and programs."],
    FileGrowth: ["Data file growth", "The file system was allocating space."],
    Backpressure: ["Backpressure", "Writes came faster than they could be flushed."],
    LargeTransaction: ["Large transaction", "Smaller batches let other writes through sooner."],
    GarbageCollection: ["Garbage collection", "A collection ran during the commit."],
    CPU: ["CPU", "The writes were running, or waiting for a CPU."],
  };

  // Only the initial value of db is needed, because the parent recreates this component when the
  // database changes.
  const stalls = new PolledResource<{ Stalls: Stall[] }>(untrack(() => databasePath(db, "debug/perf-metrics")));
</script>

<HorizontalScroll>
  <table class="data-table" aria-label="Longest write stalls">
    <thead>
      <tr>
        <th>Longest write stalls</th><th>Likely cause</th><th class="number">Requests</th><th class="number">Size</th><th class="number">
          Time
        </th>
      </tr>
    </thead>
    <tbody>
      {#each stalls.value?.Stalls ?? [] as stall, i (i)}
        {const [name, explanation] = $derived(CAUSES[stall.Cause] ?? [stall.Cause, ""])}
        <tr>
          <td>
            <button class="link" onclick={() => show(parseTimestamp(stall.Start), stall.Duration)}>
              {formatClock(parseTimestamp(stall.Start))}
            </button>
          </td>
          <td class="cause">{stall.Index ? `${name} ${stall.Index}` : name} <span class="muted">{explanation}</span></td>
          <td class="number">{formatCount(stall.Commands)}</td>
          <td class="number">{stall.Size ? formatBytes(stall.Size) : ""}</td>
          <td class="number">{formatDuration(stall.Duration)}</td>
        </tr>
      {:else}
        <tr>
          <td colspan="5" class="muted">
            {stalls.value
              ? "No commit took 10 ms or longer in the last 10 minutes."
              : stalls.failure
                ? "Stalls could not be loaded."
                : "Loading…"}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
</HorizontalScroll>

<style>
  table {
    margin-bottom: 12px;
  }
  .cause {
    overflow-wrap: anywhere;
  }
  .cause span {
    margin-left: 8px;
  }
</style>
