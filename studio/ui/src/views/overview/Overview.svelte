<!-- The live dashboard of a database: four charts, and the metrics behind them. -->
<script lang="ts" module>
  import type { ChartSeries } from "../../components/Chart.svelte";

  const REQUESTS: ChartSeries[] = [
    { name: "Requests", color: "--accent" },
    { name: "Failed", color: "--error" },
  ];
  const WRITES: ChartSeries[] = [{ name: "Writes and deletes", color: "--io-journal" }];
  const INDEXING: ChartSeries[] = [{ name: "Documents", color: "--io-flush" }];
  const SIZES: ChartSeries[] = [{ name: "On disk", color: "--syntax-keyword" }];
</script>

<script lang="ts">
  import Charts, { type ChartCard } from "../../components/Charts.svelte";
  import KeyMetrics from "../../components/KeyMetrics.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { isAborted, databasePath, send } from "../../lib/api";
  import { formatBytes, formatCount, formatDuration, parseTimestamp, pluralize } from "../../lib/format";
  import { openFeed } from "../../lib/live";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { isPlayground, may } from "../../lib/session.svelte";
  import { currentDatabase, findDatabase } from "../../lib/state.svelte";
  import TasksOffNotice from "../backups/TasksOffNotice.svelte";
  import ConsistencyTag from "../databases/ConsistencyTag.svelte";
  import { ratesPerSecond, appendSamples, loadHistory, type Sample } from "./samples";

  interface Index {
    Name: string;
    Stale: boolean;
    Errors: number; // the number of indexing errors
    Waiting: number; // the number of documents and tombstones still to index
    Failure: string; // the error that stopped the index; empty if there is none
  }

  const SAMPLE_MS = 500; // the time between two samples that startClock triggers

  let samples = $state.raw<Sample[]>([]);
  // progress is the last message of the database's feed. Indexed counts the documents that all
  // indexes have processed since the database was loaded.
  let progress = $state.raw<{ CountOfDocuments: number; LastEtag: number; Indexed: number; WritesQueued: number; Indexes: Index[] } | null>(
    null,
  );
  let serverStats = $state.raw<any>(null);
  let failure = $state<unknown>(null);

  const isOperator = $derived(may("operator")); // Only operators can read server-wide metrics.

  $effect(() => {
    const db = currentRoute.database;
    const controller = new AbortController();
    const databaseFeed = openFeed(databasePath(db, "stats/live"), { onMessage: (payload) => (progress = payload) });
    function addSample(time: number, size: number | undefined, requests = { PerSecond: 0, FailedPerSecond: 0 }) {
      if (!progress || size === undefined) return;
      const sample = {
        at: time / 1000,
        requests: requests.PerSecond,
        failed: requests.FailedPerSecond,
        etag: progress.LastEtag,
        indexed: progress.Indexed,
        size,
      };
      samples = appendSamples(samples, [sample]);
    }
    // The charts need a sample at regular intervals, but databaseFeed sends a message only when
    // something changes. The server-wide feed sends one twice per second even when idle, so each of
    // its messages triggers a sample. For users who may not read that feed, a timer does.
    const clockFeed = isOperator
      ? openFeed("admin/stats/live", {
          onMessage(payload) {
            serverStats = payload;
            addSample(
              parseTimestamp(payload.Time),
              payload.Databases.find((d: any) => d.Name.toLowerCase() === db.toLowerCase())?.Size,
              payload.Requests,
            );
          },
        })
      : startClock((time) => addSample(time, currentDatabase.stats?.SizeOnDisk.SizeInBytes));
    loadHistory(db, isOperator, controller.signal).then(
      (history) => (samples = appendSamples(history, samples)),
      (e) => isAborted(e) || (failure = e),
    );
    return () => {
      databaseFeed.close();
      controller.abort();
      clockFeed.close();
    };
  });

  // startClock calls tick every SAMPLE_MS with the server's time in Unix milliseconds, until it is
  // closed. It estimates that time from the Date header of one response, which is exact to the
  // second.
  function startClock(tick: (time: number) => void) {
    let clockOffset: number | undefined;
    send("GET", "build/version").then(
      (response) => (clockOffset = Date.parse(response.headers.get("Date") ?? "") - Date.now() || 0),
      () => (clockOffset = 0),
    );
    const timer = setInterval(() => clockOffset === undefined || tick(Date.now() + clockOffset), SAMPLE_MS);
    return { close: () => clearInterval(timer) };
  }

  const diagnosticsLink = (path: string) => (isPlayground() ? undefined : link(path));
  const formatRate = (v: number) => (v > 0 && v < 10 ? v.toFixed(1) : formatCount(Math.round(v)));
  const charts = $derived<ChartCard[]>([
    {
      title: "Requests per second (server-wide)",
      lines: REQUESTS,
      values: [samples.map((m) => m.requests), samples.map((m) => m.failed)],
      axis: formatRate,
    },
    {
      title: "Writes per second",
      link: diagnosticsLink("io"),
      lines: WRITES,
      values: [ratesPerSecond(samples, (m) => m.etag)],
      axis: formatRate,
    },
    {
      title: "Documents indexed per second",
      link: link("indexes"),
      lines: INDEXING,
      values: [ratesPerSecond(samples, (m) => m.indexed)],
      axis: formatRate,
    },
    {
      title: "Size on disk",
      link: diagnosticsLink("storage"),
      lines: SIZES,
      values: [samples.map((m) => m.size)],
      axis: formatBytes,
      binary: true,
    },
  ]);
  const documentsToIndex = $derived((progress?.Indexes ?? []).reduce((total, i) => total + i.Waiting, 0));
  const staleCount = $derived((progress?.Indexes ?? []).filter((i) => i.Stale).length);
  const metrics = $derived(
    progress && (serverStats || !isOperator)
      ? [
          { name: "Documents", value: formatCount(progress.CountOfDocuments) },
          {
            name: "Indexes",
            value: formatCount(progress.Indexes.length),
            note: staleCount ? `${staleCount} stale, ${pluralize(documentsToIndex, "document")} to index` : "",
            warn: true,
          },
          { name: "Pending writes", value: formatCount(progress.WritesQueued) },
          ...(isOperator ? ["P50", "P99"] : []).map((p) => ({
            name: `${p.toLowerCase()} latency`,
            value: serverStats.Requests[p] ? formatDuration(serverStats.Requests[p]) : "–",
          })),
        ]
      : [],
  );
  const backup = $derived(findDatabase(currentRoute.database)?.Backup);
  const mode = $derived(findDatabase(currentRoute.database)?.ConsistencyMode);
  const failedIndexes = $derived((progress?.Indexes ?? []).filter((i) => i.Failure || i.Errors));
</script>

<div class="view">
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body">
    <TasksOffNotice database={currentRoute.database} />
    {#if backup?.Warning}
      <p class="hint warning">
        {backup.Warning}
        {#if may("admin")}<a href={link("backups")}>View backups</a>{/if}
      </p>
    {/if}
    {#each failedIndexes as index (index.Name)}
      <p class="hint error">
        {#if index.Failure}{index.Failure}{:else}<b>{index.Name}</b> failed to index {pluralize(index.Errors, "document")}.{/if}
        <a href={link("index-errors", { name: index.Name })}>View errors</a>
      </p>
    {/each}
    {#if mode}<p class="mode"><span class="muted">Consistency</span> <ConsistencyTag {mode} /></p>{/if}
    {#if metrics.length > 0}
      <KeyMetrics {metrics} />
    {/if}
    <Charts times={samples.map((m) => m.at)} charts={charts.filter((c) => isOperator || c.lines !== REQUESTS)} height={190} />
  </div>
</div>

<style>
  .hint,
  .mode {
    margin-bottom: 10px;
  }
</style>
