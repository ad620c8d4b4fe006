<!--
  The traffic watch: lists each request as it completes, and shows the request rate.

  The list comes from a live feed, and so starts empty. To fill the chart from the start, the view
  also loads the totals that the server has kept for the last minute (history). Instead of live
  data, the view can show a recording that was exported earlier.
-->
<script lang="ts">
  import { untrack } from "svelte";
  import Download from "@lucide/svelte/icons/download";
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";
  import Upload from "@lucide/svelte/icons/upload";

  import Grid, { type Column } from "../../components/Grid.svelte";
  import { isAborted } from "../../lib/api";
  import { saveFile } from "../../lib/files";
  import { formatBytes, formatClock, formatCount, formatDuration, pluralize, formatTime } from "../../lib/format";
  import { openFeed } from "../../lib/live";
  import { notifyError } from "../../lib/notifications.svelte";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { server } from "../../lib/state.svelte";
  import { TailBuffer } from "../../lib/tail.svelte";
  import { loadTrafficHistory } from "../../lib/traffic";
  import ThroughputChart from "./ThroughputChart.svelte";
  import {
    isFailed,
    isNotFound,
    isSlow,
    computeThroughput,
    BUCKET_COUNT,
    RequestRates,
    parseRequests,
    FILTERS,
    timeRange,
    requestsFromHistory,
    serializeRequests,
    type TrafficRequest,
  } from "./requests";
  import RequestDialog from "./RequestDialog.svelte";

  const REQUESTS_MAX = 5000; // older requests are dropped

  const filter = $derived((currentRoute.query.filter ?? "").toLowerCase());
  const kind = $derived(currentRoute.query.kind ?? ""); // a key of FILTERS
  const db = $derived(currentRoute.database || (currentRoute.query.database ?? "")); // "" for all

  const matches = (r: TrafficRequest) =>
    (FILTERS[kind] ?? FILTERS[""]!).matches(r) &&
    (!filter || `${r.HttpMethod} ${r.RequestUri} ${r.ResponseStatusCode} ${r.CustomInfo} ${r.ClientIP}`.toLowerCase().includes(filter));

  const live = new TailBuffer<TrafficRequest>(REQUESTS_MAX, matches);
  // An imported recording, which is shown instead of live data. span is the time range of its
  // requests, in Unix milliseconds.
  let file = $state.raw<{ name: string; tail: TailBuffer<TrafficRequest>; span: [number, number] } | null>(null);
  const tail = $derived(file?.tail ?? live);
  let rates = $state.raw(new RequestRates([]));
  // The server's totals for the last minute, which cover the requests up to the ID lastRequestId.
  // Each element of sums is a total in the form of a TrafficRequest; see requestsFromHistory.
  let history = $state.raw<{ lastRequestId: number; sums: TrafficRequest[] } | null>(null);
  let paused = $state(false);
  let connected = $state(true);
  let lost = $state(0); // the number of requests that the feed skipped to keep up
  let openRequest = $state.raw<TrafficRequest | null>(null);

  // Discard the live data when the database changes or a file is opened or closed. Here and below,
  // "void [...]" only reads the values, so that the effect runs again when one of them changes.
  $effect(() => {
    void [db, file];
    live.clear();
    history = null;
    lost = 0;
  });

  // The totals in history include neither query texts nor individual durations, so they are ignored
  // while the text filter or the kind "slow" is set.
  const usableHistory = $derived(filter || kind === "slow" ? null : history);
  // isAfterHistory reports whether r is missing from the totals, so that no request counts twice.
  const isAfterHistory = (r: TrafficRequest) => r.RequestId > (usableHistory?.lastRequestId ?? 0);

  $effect(() => {
    void [db, filter, kind];
    tail.refresh();
  });

  // Compute the rates from scratch when a filter or the history changes.
  $effect(() => {
    void [db, filter, kind];
    rates = new RequestRates([
      ...(usableHistory?.sums.filter(matches) ?? []),
      ...untrack(() => live.rows.toReversed().filter(isAfterHistory)),
    ]);
  });

  // Follow the live feed, and load the history each time that the feed connects.
  $effect(() => {
    if (paused || file) return;
    const controller = new AbortController();
    const feed = openFeed<{ Lost: number; Requests: TrafficRequest[] }>(
      "admin/traffic-watch",
      {
        onOpen() {
          connected = true;
          history = null; // a restarted server numbers its requests from 1 again
          loadTrafficHistory({ resourceName: db, seconds: BUCKET_COUNT }, controller.signal).then(
            (payload) => (history = { lastRequestId: payload.LastRequestId, sums: requestsFromHistory(payload) }),
            (e) => isAborted(e) || notifyError(e, "Couldn't load the last minute"),
          );
        },
        onClose: () => (connected = false),
        onMessage({ Lost, Requests }) {
          const at = Date.now();
          for (const r of Requests) r.at = at;
          lost += Lost;
          live.add(Requests);
          rates.add(Requests.filter(matches).filter(isAfterHistory));
        },
      },
      { resourceName: db },
    );
    return () => (feed.close(), controller.abort());
  });

  const columns: Column[] = [
    { key: "time", title: "Time", width: 112 },
    { key: "method", title: "Method", width: 74 },
    { key: "status", title: "Status", width: 64, number: true },
    { key: "duration", title: "Duration", width: 82, number: true },
    { key: "received", title: "Received", width: 82, number: true },
    { key: "sent", title: "Sent", width: 82, number: true },
    { key: "path", title: "Path", width: 500, fills: true },
  ];

  const getThroughput = $derived.by(() => {
    if (!file) return (now: number) => rates.throughput(now);
    const throughput = computeThroughput(tail.rows, file.span);
    return () => throughput;
  });

  const exportFile = () => saveFile(file?.name ?? `traffic-${db || server.node}.ndjson`, serializeRequests(tail.rows.toReversed()));

  async function importFile(event: { currentTarget: HTMLInputElement }) {
    const input = event.currentTarget;
    const selected = input.files?.[0];
    input.value = "";
    if (!selected) return;
    try {
      const requests = parseRequests(await selected.text());
      const fileTail = new TailBuffer<TrafficRequest>(requests.length, matches);
      fileTail.add(requests);
      file = { name: selected.name, tail: fileTail, span: timeRange(requests) };
    } catch (e) {
      notifyError(e, selected.name);
    }
  }
</script>

<div class="view">
  <div class="toolbar">
    {#if file}
      <span>
        Recorded {formatTime(new Date(file.span[0]).toISOString())} to {formatTime(new Date(file.span[1]).toISOString()).slice(11)}
      </span>
      <button class="button" onclick={() => (file = null)}>Close file</button>
    {:else}
      <button class="button" onclick={() => (paused = !paused)}>
        {#if paused}<Play size={14} /> Resume{:else}<Pause size={14} /> Pause{/if}
      </button>
    {/if}
    <input
      class="input"
      type="search"
      placeholder="Path, query or status"
      aria-label="Filter"
      value={currentRoute.query.filter ?? ""}
      oninput={(e) => setQuery({ filter: e.currentTarget.value })}
    />
    <select class="input" aria-label="Kind" value={kind} onchange={(e) => setQuery({ kind: e.currentTarget.value })}>
      {#each Object.entries(FILTERS) as [key, { name }] (key)}<option value={key}>{name}</option>{/each}
    </select>
    {#if !currentRoute.database && !file}
      <select class="input" aria-label="Database" value={db} onchange={(e) => setQuery({ database: e.currentTarget.value })}>
        <option value="">All databases</option>
        {#each server.databases ?? [] as d (d.Name)}<option>{d.Name}</option>{/each}
      </select>
    {/if}
    <span class="muted small">
      {formatCount(tail.rows.length)} of {formatCount(tail.total)}{#if tail.pendingCount}, {formatCount(tail.pendingCount)} new above{/if}
    </span>
    {#if lost}<span class="warning small">{pluralize(lost, "request")} skipped to keep up</span>{/if}
    <span class="ml-auto files">
      <button class="button" disabled={tail.rows.length === 0} onclick={exportFile}><Download size={14} /> Export</button>
      <label class="button">
        <Upload size={14} /> Import<input class="visually-hidden" type="file" accept=".ndjson" onchange={importFile} />
      </label>
    </span>
  </div>
  {#if file}
    <ThroughputChart {getThroughput} />
  {:else if paused}
    <p class="status-message">Paused. Requests made while paused won't be shown.</p>
  {:else if !connected}
    <p class="status-message" role="alert">Connection lost. Reconnecting…</p>
  {:else}<ThroughputChart {getThroughput} />{/if}
  {#if tail.rows.length === 0}
    <p class="empty-state muted">
      {tail.total && (filter || kind)
        ? "No requests match."
        : "Waiting for data requests. Each one appears here when it completes. Monitoring requests, such as those of the Studio, are hidden."}
    </p>
  {/if}
  <div class="rows" hidden={tail.rows.length === 0}>
    {#key tail}
      <Grid
        label="Requests"
        {columns}
        count={tail.rows.length}
        row={tail.row}
        onVisibleRange={tail.setVisibleRange}
        {cell}
        openOnClick
        open={(i) => (openRequest = tail.row(i) ?? null)}
      />
    {/key}
  </div>
</div>

{#snippet cell(r: TrafficRequest, column: Column)}
  {#if column.key === "time"}{formatClock(Date.parse(r.TimeStamp))}
  {:else if column.key === "method"}{r.HttpMethod}
  {:else if column.key === "status"}<span class={{ error: isFailed(r), warning: isNotFound(r) }}>{r.ResponseStatusCode}</span>
  {:else if column.key === "duration"}<span class={{ warning: isSlow(r) }}>{formatDuration(r.ElapsedMilliseconds)}</span>
  {:else if column.key === "received"}{r.RequestSizeInBytes ? formatBytes(r.RequestSizeInBytes) : ""}
  {:else if column.key === "sent"}{r.ResponseSizeInBytes ? formatBytes(r.ResponseSizeInBytes) : ""}
  {:else if r.CustomInfo}{r.RequestUri.split("?")[0]} <code class="muted">{r.CustomInfo}</code>
  {:else}{r.RequestUri}{/if}
{/snippet}

{#if openRequest}<RequestDialog request={openRequest} close={() => (openRequest = null)} />{/if}

<style>
  .files {
    display: flex;
    gap: 8px;
  }
  .rows {
    flex: 1;
    min-height: 0;
  }
  .rows[hidden] {
    display: none;
  }
  .status-message {
    display: flex;
    align-items: center;
    height: 52px;
    padding: 0 16px;
    border-bottom: 1px solid var(--border);
    background: var(--warning-bg);
    color: var(--warning);
  }
  .empty-state {
    padding: 24px 16px;
  }
  code {
    margin-left: 8px;
  }
</style>
