<!-- What a database does at the moment: four charts, and the figures that they come from. -->
<script lang="ts" module>
  import type { Line } from "../../components/Chart.svelte";

  // The same arrays each time: a new one would make a new chart.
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
  import { get, of, send } from "../../lib/api";
  import { bytes, count, duration, instant, many } from "../../lib/format";
  import { listen } from "../../lib/live";
  import { link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { current, databaseNamed } from "../../lib/state.svelte";
  import TasksOff from "../backups/TasksOff.svelte";

  interface Index {
    Name: string;
    Stale: boolean;
    Errors: number;
    Waiting: number;
    Failure: string;
  }

  // Moment is what both feeds said at one time.
  interface Moment {
    at: number; // seconds since 1970
    requests: number; // in a second, of the whole server
    failed: number;
    etag: number; // grows with each write
    indexed: number; // documents that indexes took in since the view was opened
    size: number; // bytes
  }

  const KEPT = 600; // moments: five minutes
  const MOMENT_MS = 500;
  const SMOOTH = 4; // moments: two seconds

  let moments = $state.raw<Moment[]>([]);
  let progress = $state.raw<{ CountOfDocuments: number; LastEtag: number; WritesQueued: number; Indexes: Index[] } | null>(null);
  let node = $state.raw<any>(null);
  let hints = $state.raw<{ Title: string; Message: string }[]>([]);
  let failure = $state<unknown>(null);

  let indexed = 0;

  const isOperator = $derived(may("operator")); // others don't get the figures of the whole server

  $effect(() => {
    const db = place.database;
    let clock = 0; // of the server, milliseconds since 1970; 0 until it is known, as below
    let since = 0; // batches that ended before have been counted, or were before this view
    const mine = listen(of(db, "stats/live"), { message: (told) => (progress = told) });
    const indexing = listen<{ Results: { Performance: { Completed: string; InputCount: number }[] }[] }>(
      of(db, "indexes/performance/live"),
      {
        opened: () => (since = clock),
        message({ Results }) {
          since ||= clock;
          for (const batch of Results.flatMap((index) => index.Performance)) {
            if (since && instant(batch.Completed) > since) indexed += batch.InputCount;
          }
        },
      },
    );
    function note(time: number, size: number | undefined, requests = { PerSecond: 0, FailedPerSecond: 0 }) {
      clock = time;
      if (!progress || size === undefined) return;
      const now = {
        at: clock / 1000,
        requests: requests.PerSecond,
        failed: requests.FailedPerSecond,
        etag: progress.LastEtag,
        indexed,
        size,
      };
      moments = [...moments, now].slice(-KEPT);
    }
    // This one comes twice a second whatever happens, and so it is the clock.
    const all = isOperator
      ? listen("admin/stats/live", {
          message(told) {
            node = told;
            note(instant(told.Time), told.Databases.find((d: any) => d.Name.toLowerCase() === db.toLowerCase())?.Size, told.Requests);
          },
        })
      : ticks((time) => note(time, current.stats?.SizeOnDisk.SizeInBytes));
    get(of(db, "debug/performance-hints")).then(
      ({ Results }) => (hints = Results),
      (e) => (failure = e),
    );
    return () => {
      mine.close();
      indexing.close();
      all.close();
    };
  });

  // ticks stands in for the server's feed as the clock. Its answers say what time it is there, to the second.
  function ticks(tick: (time: number) => void) {
    let ahead: number | undefined;
    send("GET", "build/version").then(
      (answer) => (ahead = Date.parse(answer.headers.get("Date") ?? "") - Date.now() || 0),
      () => (ahead = 0),
    );
    const timer = setInterval(() => ahead === undefined || tick(Date.now() + ahead), MOMENT_MS);
    return { close: () => clearInterval(timer) };
  }

  // growth returns how much a total grows in a second, over the last moments before each: the feeds do not come at the same time.
  const growth = (of: (m: Moment) => number) =>
    moments.map((m, i) => {
      const before = moments[Math.max(0, i - SMOOTH)]!;
      return i === 0 ? null : Math.max(0, of(m) - of(before)) / (m.at - before.at);
    });
  const rate = (v: number) => (v > 0 && v < 10 ? v.toFixed(1) : count(Math.round(v)));
  const charts = $derived<Card[]>([
    {
      title: "Requests per second (server-wide)",
      lines: REQUESTS,
      values: [moments.map((m) => m.requests), moments.map((m) => m.failed)],
      axis: rate,
    },
    { title: "Writes per second", link: link("io"), lines: WRITES, values: [growth((m) => m.etag)], axis: rate },
    {
      title: "Documents indexed per second",
      link: link("indexes"),
      lines: INDEXING,
      values: [growth((m) => m.indexed)],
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
