<!--
  The server's memory usage, now and over the last half hour, with CPU, goroutines and garbage
  collection.
-->
<script lang="ts" module>
  import type { ChartSeries } from "../../components/Chart.svelte";

  const MEMORY: ChartSeries[] = [
    { name: "Process", color: "--accent" },
    { name: "Heap", color: "--io-journal" },
  ];
  const CPU: ChartSeries[] = [
    { name: "This server", color: "--accent" },
    { name: "Machine", color: "--muted" },
  ];
  const GOROUTINES: ChartSeries[] = [{ name: "Goroutines", color: "--io-flush" }];
  const PAUSES: ChartSeries[] = [{ name: "GC pause per second", color: "--io-sync" }];
</script>

<script lang="ts">
  import Charts, { type ChartCard } from "../../components/Charts.svelte";
  import KeyMetrics from "../../components/KeyMetrics.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import TimeRange, { selectedMinutes } from "../../components/TimeRange.svelte";
  import { get } from "../../lib/api";
  import { formatBytes, formatCount, formatDuration, parseTimestamp, formatTime, pluralize } from "../../lib/format";
  import { openFeed } from "../../lib/live";

  // Sample holds the state of the server process at one point in time.
  interface Sample {
    at: number; // in Unix seconds
    resident: number; // the physical memory that the process uses, in bytes
    available: number; // the memory that is still available, in bytes
    heap: number; // the size of the Go heap, in bytes
    goroutines: number;
    collections: number; // garbage collections since the process started
    paused: number; // total GC pause since the process started, in milliseconds
    // The CPU usage of the process, as a fraction of all CPUs; null if unknown.
    process: number | null;
    machine: number | null; // the same for the whole machine
  }

  // Part is one use of the process's memory, such as the heap. Name is a key of PART_LABELS.
  interface Part {
    Name: string;
    Bytes: number;
  }

  // Details is the response of admin/debug/memory/stats. All its numbers are in bytes, including
  // PagesHeld (old pages retained for open transactions) and PagesUnflushed. Severity is the level
  // of memory pressure, and Changes lists the times at which that level changed.
  interface Details {
    Resident: number;
    Limit: { Bytes: number; Source: string };
    Severity: string;
    LowLimit: number;
    Changes: { At: string; Severity: string; Available: number }[];
    DataFiles: { Path: string; Mapped: number; Resident: number }[];
    Databases: { Name: string; PagesHeld: number; PagesUnflushed: number }[];
    Budget?: Budget; // missing on a node with an older version
  }

  // Budget says who has reserved memory. A holder stands for Count requests or jobs of the same name.
  interface Budget {
    Kinds: { Kind: string; Held: number; Limit: number }[];
    Holders: { Kind: string; Database: string; Name: string; Count: number; Held: number; Awaited: number }[];
    Spilled: number;
    Waits: number;
    Refusals: number;
  }

  const HISTORY_SECONDS = 1800; // how long samples are kept
  const SAMPLE_SECONDS = 1; // the minimum time between two samples
  const POLL_MS = 5000; // polling interval for the details
  const FILES_MAX = 10; // how many data files are listed

  const PART_LABELS: Record<string, string> = {
    HeapInUse: "Heap in use",
    HeapIdle: "Idle heap",
    Stacks: "Stacks",
    Collector: "Go runtime",
    OffHeap: "Decrypted pages",
    DataFiles: "Data files",
    Binary: "Executable",
    OtherFiles: "Other files",
  };

  // The pools of the budget, with the kinds of holders that share each.
  const POOLS = [
    { name: "Requests, jobs and replication", kinds: ["request", "job", "replication"] },
    { name: "Transfers to and from clients", kinds: ["transfer"] },
    { name: "Subscription and ETL batches", kinds: ["delivery"] },
    { name: "Caches", kinds: ["cache"] },
  ];

  let samples = $state.raw<Sample[]>([]);
  let parts = $state.raw<Part[]>([]);
  let details = $state.raw<Details | null>(null);
  let failure = $state<unknown>(null);

  const minutes = $derived(selectedMinutes());
  const latest = $derived(samples.at(-1));
  const visibleSamples = $derived(samples.filter((m) => m.at >= (latest?.at ?? 0) - minutes * 60));

  // toSample converts a history entry or a feed message. The feed reports Resident and Available in
  // a separate object, `memory`; a history entry contains them directly, and is passed as both
  // arguments.
  const toSample = (m: any, memory: any): Sample => ({
    at: parseTimestamp(m.Time) / 1000,
    resident: memory.Resident,
    available: memory.Available,
    heap: m.Heap,
    goroutines: m.Goroutines,
    collections: m.Collections,
    paused: m.Paused,
    process: m.Process,
    machine: m.Machine,
  });

  $effect(() => {
    get("admin/stats/history").then(
      ({ Results }) => {
        const history: Sample[] = Results.map((m: any) => toSample(m, m));
        samples = [...history.filter((m) => m.at < (samples[0]?.at ?? Infinity)), ...samples];
      },
      (e) => (failure = e),
    );
    const feed = openFeed("admin/stats/live", {
      onMessage(payload) {
        parts = payload.Memory.Parts;
        const sample = toSample({ Time: payload.Time, ...payload.Runtime, ...payload.Processor }, payload.Memory);
        if (sample.at - (samples.at(-1)?.at ?? 0) >= SAMPLE_SECONDS)
          samples = [...samples, sample].filter((m) => m.at > sample.at - HISTORY_SECONDS);
      },
    });
    return () => feed.close();
  });

  $effect(() => {
    let timer: ReturnType<typeof setTimeout>;
    let stopped = false;
    const load = async () => {
      try {
        if (!document.hidden) details = await get("admin/debug/memory/stats");
      } catch (e) {
        failure = e;
      }
      if (!stopped) timer = setTimeout(load, POLL_MS);
    };
    void load();
    return () => {
      stopped = true;
      clearTimeout(timer);
    };
  });

  const formatPercent = (fraction: number | null | undefined) =>
    fraction == null ? "–" : `${(fraction * 100).toFixed(fraction > 0 && fraction < 0.1 ? 1 : 0)}%`;

  // rates returns the growth per second of a cumulative value, from each sample to the next.
  const rates = (total: (m: Sample) => number) =>
    visibleSamples.map((m, i) =>
      i === 0 ? null : Math.max(0, total(m) - total(visibleSamples[i - 1]!)) / (m.at - visibleSamples[i - 1]!.at),
    );

  const charts = $derived<ChartCard[]>([
    {
      title: "Memory",
      lines: MEMORY,
      values: [visibleSamples.map((m) => m.resident), visibleSamples.map((m) => m.heap)],
      axis: formatBytes,
      binary: true,
    },
    { title: "CPU", lines: CPU, values: [visibleSamples.map((m) => m.process), visibleSamples.map((m) => m.machine)], axis: formatPercent },
    { title: "Goroutines", lines: GOROUTINES, values: [visibleSamples.map((m) => m.goroutines)], axis: formatCount },
    { title: "Garbage collection", lines: PAUSES, values: [rates((m) => m.paused)], axis: (v) => (v === 0 ? "0" : formatDuration(v)) },
  ]);

  // the oldest sample of the last minute
  const sampleMinuteAgo = $derived(samples.find((m) => m.at >= (latest?.at ?? 0) - 60));
  const metrics = $derived(
    latest && sampleMinuteAgo
      ? [
          {
            name: "Server memory",
            value: formatBytes(latest.resident),
            note: details?.Limit.Bytes ? `of ${formatBytes(details.Limit.Bytes)}` : "",
          },
          { name: "Available memory", value: formatBytes(latest.available) },
          { name: "CPU", value: formatPercent(latest.process) },
          { name: "Goroutines", value: formatCount(latest.goroutines) },
          {
            name: "Garbage collections",
            value: formatCount(Math.max(0, latest.collections - sampleMinuteAgo.collections)),
            note: `last minute, ${formatDuration(Math.max(0, latest.paused - sampleMinuteAgo.paused))} paused`,
          },
        ]
      : [],
  );
  const budget = $derived(details?.Budget);
  const pools = $derived(
    POOLS.map(({ name, kinds }) => {
      const usages = budget?.Kinds.filter((k) => kinds.includes(k.Kind)) ?? [];
      return { name, held: usages.reduce((sum, k) => sum + k.Held, 0), limit: usages[0]?.Limit ?? 0 };
    }),
  );
  const files = $derived([...(details?.DataFiles ?? [])].sort((a, b) => b.Resident - a.Resident).slice(0, FILES_MAX));
  const databasesRetainingPages = $derived((details?.Databases ?? []).filter((d) => d.PagesHeld > 0));
</script>

<div class="view">
  <div class="toolbar">
    <TimeRange />
    {#if details && details.Severity !== "normal"}<span class="tag error">Memory is {details.Severity}</span>{/if}
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
  <div class="body" role="region" aria-label="Memory" tabindex="0">
    {#if latest}
      <KeyMetrics {metrics} />
      <Charts times={visibleSamples.map((m) => m.at)} {charts} />
    {/if}
    <div class="cards">
      <section class="card">
        <h2>Memory usage</h2>
        <HorizontalScroll>
          <table class="data-table">
            <thead class="visually-hidden"><tr><th>Part</th><th>Size</th><th>Share</th></tr></thead>
            <tbody>
              {#each [...parts].sort((a, b) => b.Bytes - a.Bytes) as part (part.Name)}
                {#if part.Bytes > 0}
                  <tr>
                    <td>{PART_LABELS[part.Name] ?? part.Name}</td>
                    <td class="number">{formatBytes(part.Bytes)}</td>
                    <td class="percent-bar"><i style:width="{Math.min(100, (100 * part.Bytes) / (latest?.resident || 1))}%"></i></td>
                  </tr>
                {/if}
              {/each}
            </tbody>
          </table>
        </HorizontalScroll>
      </section>
      {#if budget}
        <section class="card">
          <h2>Memory budget</h2>
          <HorizontalScroll>
            <table class="data-table">
              <thead><tr><th>Pool</th><th class="number">Held</th><th class="number">Size</th></tr></thead>
              <tbody>
                {#each pools as pool (pool.name)}
                  <tr>
                    <td>{pool.name}</td>
                    <td class="number">{formatBytes(pool.held)}</td>
                    <td class="number">{formatBytes(pool.limit)}</td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </HorizontalScroll>
          <p class="muted">
            {formatBytes(budget.Spilled)} in temporary files. {pluralize(budget.Waits, "wait")} and {pluralize(budget.Refusals, "refusal")} since
            the start.
          </p>
        </section>
        <section class="card">
          <h2>Who holds memory</h2>
          {#if budget.Holders.length}
            <HorizontalScroll>
              <table class="data-table">
                <thead><tr><th>Holder</th><th class="number">Held</th><th class="number">Waiting for</th></tr></thead>
                <tbody>
                  {#each budget.Holders as holder}
                    <tr>
                      <td class="path" title={holder.Name}>
                        {holder.Name}
                        <div class="muted">
                          {[holder.Database, holder.Kind, holder.Count > 1 && `${holder.Count} at once`].filter(Boolean).join(", ")}
                        </div>
                      </td>
                      <td class="number">{formatBytes(holder.Held)}</td>
                      <td class="number">{holder.Awaited ? formatBytes(holder.Awaited) : "–"}</td>
                    </tr>
                  {/each}
                </tbody>
              </table>
            </HorizontalScroll>
          {:else}
            <p class="muted">No request or job holds memory.</p>
          {/if}
        </section>
      {/if}
      {#if files.length}
        <section class="card">
          <h2>Data files in memory</h2>
          <HorizontalScroll>
            <table class="data-table">
              <thead><tr><th>File</th><th class="number">In memory</th><th class="number">File size</th></tr></thead>
              <tbody>
                {#each files as file (file.Path)}
                  <tr>
                    <td class="path" title={file.Path}>{file.Path.split("/").slice(-3).join("/")}</td>
                    <td class="number">{formatBytes(file.Resident)}</td>
                    <td class="number">{formatBytes(file.Mapped)}</td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </HorizontalScroll>
        </section>
      {/if}
      {#if databasesRetainingPages.length}
        <section class="card">
          <h2>Database pages</h2>
          <HorizontalScroll>
            <table class="data-table">
              <thead><tr><th>Database</th><th class="number">Retained</th><th class="number">Unflushed</th></tr></thead>
              <tbody>
                {#each databasesRetainingPages as d (d.Name)}
                  <tr>
                    <td>{d.Name}</td><td class="number">{formatBytes(d.PagesHeld)}</td><td class="number">
                      {formatBytes(d.PagesUnflushed)}
                    </td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </HorizontalScroll>
        </section>
      {/if}
      {#if details?.Changes.length}
        <section class="card">
          <h2>Low-memory events</h2>
          <HorizontalScroll>
            <table class="data-table">
              <thead><tr><th>Time</th><th>Memory level</th><th class="number">Available</th></tr></thead>
              <tbody>
                {#each [...details.Changes].reverse() as change (change.At)}
                  <tr><td>{formatTime(change.At)}</td><td>{change.Severity}</td><td class="number">{formatBytes(change.Available)}</td></tr>
                {/each}
              </tbody>
            </table>
          </HorizontalScroll>
        </section>
      {/if}
    </div>
  </div>
</div>

<style>
  td,
  th {
    padding-left: 0;
  }
  .path {
    max-width: 240px;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
</style>
