<!-- The live dashboard of a database: four charts, and the metrics behind them. -->
<script lang="ts" module>
  import type { Line } from "../../components/Chart.svelte";

  // These arrays are constants, because a new array would recreate the chart.
  const REQUESTS: Line[] = [
    { name: "Requests", colour: "--accent" },
    { name: "Failed", colour: "--bad" },
  ];
  const WRITES: Line[] = [{ name: "Writes and deletes", colour: "--journal" }];
  const INDEXING: Line[] = [{ name: "Documents", colour: "--flush" }];
  const SIZES: Line[] = [{ name: "On disk", colour: "--key" }];
</script>

<script lang="ts">
  import Charts, { type Card } from "../../components/Charts.svelte";
  import Headlines from "../../components/Headlines.svelte";
  import Problem from "../../components/Problem.svelte";
  import { get, isAborted, of, send } from "../../lib/api";
  import { bytes, count, duration, instant, many } from "../../lib/format";
  import { listen } from "../../lib/live";
  import { link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { current, databaseNamed } from "../../lib/state.svelte";
  import TasksOff from "../backups/TasksOff.svelte";
  import { growth, joined, past, type Moment } from "./moments";

  interface Index {
    Name: string;
    Stale: boolean;
    Errors: number;
    Waiting: number;
    Failure: string;
  }

  const MOMENT_MS = 500;

  let moments = $state.raw<Moment[]>([]);
  let progress = $state.raw<{ CountOfDocuments: number; LastEtag: number; Indexed: number; WritesQueued: number; Indexes: Index[] } | null>(
    null,
  );
  let node = $state.raw<any>(null);
  let hints = $state.raw<{ Title: string; Message: string }[]>([]);
  let failure = $state<unknown>(null);

  const isOperator = $derived(may("operator")); // other users cannot read server-wide metrics

  $effect(() => {
    const db = place.database;
    const stop = new AbortController();
    const mine = listen(of(db, "stats/live"), { message: (told) => (progress = told) });
    function note(time: number, size: number | undefined, requests = { PerSecond: 0, FailedPerSecond: 0 }) {
      if (!progress || size === undefined) return;
      const now = {
        at: time / 1000,
        requests: requests.PerSecond,
        failed: requests.FailedPerSecond,
        etag: progress.LastEtag,
        indexed: progress.Indexed,
        size,
      };
      moments = joined(moments, [now]);
    }
    // This feed sends a message twice per second even when idle, so it serves as the clock.
    const all = isOperator
      ? listen("admin/stats/live", {
          message(told) {
            node = told;
            note(instant(told.Time), told.Databases.find((d: any) => d.Name.toLowerCase() === db.toLowerCase())?.Size, told.Requests);
          },
        })
      : ticks((time) => note(time, current.stats?.SizeOnDisk.SizeInBytes));
    past(db, isOperator, stop.signal).then(
      (kept) => (moments = joined(kept, moments)),
      (e) => isAborted(e) || (failure = e),
    );
    get(of(db, "debug/performance-hints")).then(
      ({ Results }) => (hints = Results),
      (e) => (failure = e),
    );
    return () => {
      mine.close();
      stop.abort();
      all.close();
    };
  });

  // startClock replaces the server-wide feed as the clock. The Date header of a response gives the
  // server's time to the second.
  function ticks(tick: (time: number) => void) {
    let ahead: number | undefined;
    send("GET", "build/version").then(
      (answer) => (ahead = Date.parse(answer.headers.get("Date") ?? "") - Date.now() || 0),
      () => (ahead = 0),
    );
    const timer = setInterval(() => ahead === undefined || tick(Date.now() + ahead), MOMENT_MS);
    return { close: () => clearInterval(timer) };
  }

  const rate = (v: number) => (v > 0 && v < 10 ? v.toFixed(1) : count(Math.round(v)));
  const charts = $derived<Card[]>([
    {
      title: "Requests per second (server-wide)",
      lines: REQUESTS,
      values: [moments.map((m) => m.requests), moments.map((m) => m.failed)],
      axis: rate,
    },
    { title: "Writes per second", link: link("io"), lines: WRITES, values: [growth(moments, (m) => m.etag)], axis: rate },
    {
      title: "Documents indexed per second",
      link: link("indexes"),
      lines: INDEXING,
      values: [growth(moments, (m) => m.indexed)],
      axis: rate,
    },
    { title: "Size on disk", link: link("storage"), lines: SIZES, values: [moments.map((m) => m.size)], axis: bytes, binary: true },
  ]);
  const waiting = $derived((progress?.Indexes ?? []).reduce((total, i) => total + i.Waiting, 0));
  const stale = $derived((progress?.Indexes ?? []).filter((i) => i.Stale).length);
  const figures = $derived(
    progress && (node || !isOperator)
      ? [
          { name: "Documents", value: count(progress.CountOfDocuments) },
          {
            name: "Indexes",
            value: count(progress.Indexes.length),
            note: stale ? `${stale} stale, ${many(waiting, "document")} to index` : "",
            warn: true,
          },
          { name: "Pending writes", value: count(progress.WritesQueued) },
          ...(isOperator ? ["P50", "P99"] : []).map((p) => ({
            name: `${p.toLowerCase()} latency`,
            value: node.Requests[p] ? duration(node.Requests[p]) : "–",
          })),
        ]
      : [],
  );
  const backup = $derived(databaseNamed(place.database)?.Backup);
  const failed = $derived((progress?.Indexes ?? []).filter((i) => i.Failure || i.Errors));
</script>

<div class="view">
  {#if failure}<Problem error={failure} />{/if}
  <div class="body">
    <TasksOff database={place.database} />
    {#if backup?.Warning}
      <p class="hint warn">
        {backup.Warning}
        {#if may("admin")}<a href={link("backups")}>View backups</a>{/if}
      </p>
    {/if}
    {#each hints as hint (hint.Message)}
      <p class="hint warn"><b>{hint.Title}.</b> {hint.Message} <a href={link("io")}>View disk I/O</a></p>
    {/each}
    {#each failed as index (index.Name)}
      <p class="hint bad">
        {#if index.Failure}{index.Failure}{:else}<b>{index.Name}</b> failed to index {many(index.Errors, "document")}.{/if}
        <a href={link("index-errors", { name: index.Name })}>View errors</a>
      </p>
    {/each}
    {#if figures.length > 0}
      <Headlines {figures} />
    {/if}
    <Charts times={moments.map((m) => m.at)} charts={charts.filter((c) => isOperator || c.lines !== REQUESTS)} height={190} />
  </div>
</div>

<style>
  .hint {
    margin-bottom: 10px;
  }
</style>
