<!--
  The server's memory usage, now and over the last half hour, with CPU, goroutines and garbage
  collection.
-->
<script lang="ts" module>
  import type { Line } from "../../components/Chart.svelte";

  // These arrays are constants, because a new array would recreate the chart.
  const MEMORY: Line[] = [
    { name: "Process", colour: "--accent" },
    { name: "Heap", colour: "--journal" },
  ];
  const PROCESSOR: Line[] = [
    { name: "This server", colour: "--accent" },
    { name: "Machine", colour: "--soft" },
  ];
  const GOROUTINES: Line[] = [{ name: "Goroutines", colour: "--flush" }];
  const PAUSES: Line[] = [{ name: "GC pause per second", colour: "--sync" }];
</script>

<script lang="ts">
  import Charts, { type Card } from "../../components/Charts.svelte";
  import Headlines from "../../components/Headlines.svelte";
  import Problem from "../../components/Problem.svelte";
  import Sideways from "../../components/Sideways.svelte";
  import { get } from "../../lib/api";
  import { bytes, count, duration, instant, time } from "../../lib/format";
  import { listen } from "../../lib/live";
  import { place, setQuery } from "../../lib/router.svelte";

  // Sample holds the state of the server process at one point in time.
  interface Moment {
    at: number; // in Unix seconds
    resident: number;
    available: number;
    heap: number;
    goroutines: number;
    collections: number; // garbage collections since the process started
    paused: number; // total GC pause since the process started, in milliseconds
    process: number | null; // process and machine are fractions of all CPUs, from 0 to 1
    machine: number | null;
  }

  interface Part {
    Name: string;
    Bytes: number;
  }

  interface Details {
    Resident: number;
    Limit: { Bytes: number; Source: string };
    Severity: string;
    LowLimit: number;
    Changes: { At: string; Severity: string; Available: number }[];
    DataFiles: { Path: string; Mapped: number; Resident: number }[];
    Databases: { Name: string; PagesHeld: number; PagesUnflushed: number }[];
  }

  const KEPT = 1800; // how long samples are kept
  const EVERY = 1; // the minimum time between two samples
  const LOOK_MS = 5000; // polling interval for the details
  const FILES = 10;
  const MINUTES = [1, 5, 15, 30];

  const NAMES: Record<string, string> = {
    HeapInUse: "Heap in use",
    HeapIdle: "Idle heap",
    Stacks: "Stacks",
    Collector: "Go runtime",
    OffHeap: "Decrypted pages",
    DataFiles: "Data files",
    Binary: "Executable",
    OtherFiles: "Other files",
  };

  let moments = $state.raw<Moment[]>([]);
  let parts = $state.raw<Part[]>([]);
  let details = $state.raw<Details | null>(null);
  let failure = $state<unknown>(null);

  const minutes = $derived(Number(place.query.minutes) || 5);
  const last = $derived(moments.at(-1));
  const shown = $derived(moments.filter((m) => m.at >= (last?.at ?? 0) - minutes * 60));

  const momentOf = (m: any, own: any): Moment => ({
    at: instant(m.Time) / 1000,
    resident: own.Resident,
    available: own.Available,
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
        const past: Moment[] = Results.map((m: any) => momentOf(m, m));
        moments = [...past.filter((m) => m.at < (moments[0]?.at ?? Infinity)), ...moments];
      },
      (e) => (failure = e),
    );
    const feed = listen("admin/stats/live", {
      message(told) {
        parts = told.Memory.Parts;
        const now = momentOf({ Time: told.Time, ...told.Runtime, ...told.Processor }, told.Memory);
        if (now.at - (moments.at(-1)?.at ?? 0) >= EVERY) moments = [...moments, now].filter((m) => m.at > now.at - KEPT);
      },
    });
    return () => feed.close();
  });

  $effect(() => {
    let timer: ReturnType<typeof setTimeout>;
    let over = false;
    const look = async () => {
      try {
        if (!document.hidden) details = await get("admin/debug/memory/stats");
      } catch (e) {
        failure = e;
      }
      if (!over) timer = setTimeout(look, LOOK_MS);
    };
    void look();
    return () => {
      over = true;
      clearTimeout(timer);
    };
  });

  const percent = (share: number | null | undefined) =>
    share == null ? "–" : `${(share * 100).toFixed(share > 0 && share < 0.1 ? 1 : 0)}%`;

  // rates returns the growth per second of a cumulative value, from each sample to the next.
  const rates = (of: (m: Moment) => number) =>
    shown.map((m, i) => (i === 0 ? null : Math.max(0, of(m) - of(shown[i - 1]!)) / (m.at - shown[i - 1]!.at)));

  const charts = $derived<Card[]>([
    { title: "Memory", lines: MEMORY, values: [shown.map((m) => m.resident), shown.map((m) => m.heap)], axis: bytes, binary: true },
    { title: "CPU", lines: PROCESSOR, values: [shown.map((m) => m.process), shown.map((m) => m.machine)], axis: percent },
    { title: "Goroutines", lines: GOROUTINES, values: [shown.map((m) => m.goroutines)], axis: count },
    { title: "Garbage collection", lines: PAUSES, values: [rates((m) => m.paused)], axis: (v) => (v === 0 ? "0" : duration(v)) },
  ]);

  // the oldest sample of the last minute
  const before = $derived(moments.find((m) => m.at >= (last?.at ?? 0) - 60));
  const figures = $derived(
    last && before
      ? [
          {
            name: "Server memory",
            value: bytes(last.resident),
            note: details?.Limit.Bytes ? `of ${bytes(details.Limit.Bytes)}` : "",
          },
          { name: "Available memory", value: bytes(last.available) },
          { name: "CPU", value: percent(last.process) },
          { name: "Goroutines", value: count(last.goroutines) },
          {
            name: "Garbage collections",
            value: count(Math.max(0, last.collections - before.collections)),
            note: `last minute, ${duration(Math.max(0, last.paused - before.paused))} paused`,
          },
        ]
      : [],
  );
  const files = $derived([...(details?.DataFiles ?? [])].sort((a, b) => b.Resident - a.Resident).slice(0, FILES));
  const held = $derived((details?.Databases ?? []).filter((d) => d.PagesHeld > 0));
</script>

<div class="view">
  <div class="bar">
    <select class="input" aria-label="Time" value={minutes} onchange={(e) => setQuery({ minutes: e.currentTarget.value })}>
      {#each MINUTES as m (m)}<option value={m}>Last {m === 1 ? "minute" : `${m} minutes`}</option>{/each}
    </select>
    {#if details && details.Severity !== "normal"}<span class="tag bad">Memory is {details.Severity}</span>{/if}
  </div>
  {#if failure}<Problem error={failure} />{/if}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (it has nothing else by which keys could scroll it) -->
  <div class="body" role="region" aria-label="Memory" tabindex="0">
    {#if last}
      <Headlines {figures} />
      <Charts times={shown.map((m) => m.at)} {charts} />
    {/if}
    <div class="cards">
      <section class="card">
        <h2>Memory usage</h2>
        <Sideways>
          <table class="plain">
            <thead class="hidden-text"><tr><th>Part</th><th>Size</th><th>Share</th></tr></thead>
            <tbody>
              {#each [...parts].sort((a, b) => b.Bytes - a.Bytes) as part (part.Name)}
                {#if part.Bytes > 0}
                  <tr>
                    <td>{NAMES[part.Name] ?? part.Name}</td>
                    <td class="number">{bytes(part.Bytes)}</td>
                    <td class="share"><i style:width="{Math.min(100, (100 * part.Bytes) / (last?.resident || 1))}%"></i></td>
                  </tr>
                {/if}
              {/each}
            </tbody>
          </table>
        </Sideways>
      </section>
      {#if files.length}
        <section class="card">
          <h2>Data files in memory</h2>
          <Sideways>
            <table class="plain">
              <thead><tr><th>File</th><th class="number">In memory</th><th class="number">File size</th></tr></thead>
              <tbody>
                {#each files as file (file.Path)}
                  <tr>
                    <td class="path" title={file.Path}>{file.Path.split("/").slice(-3).join("/")}</td>
                    <td class="number">{bytes(file.Resident)}</td>
                    <td class="number">{bytes(file.Mapped)}</td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </Sideways>
        </section>
      {/if}
      {#if held.length}
        <section class="card">
          <h2>Database pages</h2>
          <Sideways>
            <table class="plain">
              <thead><tr><th>Database</th><th class="number">Retained</th><th class="number">Unflushed</th></tr></thead>
              <tbody>
                {#each held as d (d.Name)}
                  <tr><td>{d.Name}</td><td class="number">{bytes(d.PagesHeld)}</td><td class="number">{bytes(d.PagesUnflushed)}</td></tr>
                {/each}
              </tbody>
            </table>
          </Sideways>
        </section>
      {/if}
      {#if details?.Changes.length}
        <section class="card">
          <h2>Low-memory events</h2>
          <Sideways>
            <table class="plain">
              <thead><tr><th>Time</th><th>Memory level</th><th class="number">Available</th></tr></thead>
              <tbody>
                {#each [...details.Changes].reverse() as change (change.At)}
                  <tr><td>{time(change.At)}</td><td>{change.Severity}</td><td class="number">{bytes(change.Available)}</td></tr>
                {/each}
              </tbody>
            </table>
          </Sideways>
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
