<!-- Charts of the metrics of this node, or of one of its databases, over the last half hour. -->
<script lang="ts">
  import Charts from "../../components/Charts.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import TimeRange, { selectedMinutes } from "../../components/TimeRange.svelte";
  import { parseTimestamp } from "../../lib/format";
  import { PolledResource } from "../../lib/polled.svelte";
  import { currentRoute, link, setQuery } from "../../lib/router.svelte";
  import { customPanel, DATABASE_PANELS, NODE_PANELS, toChart, type History } from "./panels";

  const PATH = "admin/metrics/history";
  const POLL_MS = 5000; // the server's history has a sample every five seconds
  const CATALOG_POLL_MS = 60_000;

  const { database } = currentRoute;
  const mainPanels = database ? DATABASE_PANELS : NODE_PANELS;
  const metric = $derived(currentRoute.query.metric ?? ""); // empty for mainPanels

  // Without names, the server returns only the latest value of each series.
  const catalog = new PolledResource<History>(
    PATH,
    () => ({ database }),
    (last) => (last?.Results.length ? CATALOG_POLL_MS : POLL_MS),
  );
  const history = new PolledResource<History>(
    PATH,
    () => ({ database, name: metric || mainPanels.map((panel) => panel.metric), since: `${selectedMinutes()}m` }),
    POLL_MS,
  );

  const names = $derived([...new Set([metric, ...(catalog.value?.Results ?? []).map((series) => series.Name)])].filter(Boolean).sort());
  const results = $derived(history.value?.Results ?? []);
  const times = $derived((history.value?.Times ?? []).map((time) => parseTimestamp(time) / 1000));
  const selected = $derived(results.find((series) => series.Name === metric));
  const panels = $derived(!metric ? mainPanels : selected ? [customPanel(selected)] : []);
  const charts = $derived(panels.flatMap((panel) => toChart(panel, results, times, database && "database") ?? []));
</script>

<div class="view">
  <div class="toolbar">
    <select class="input" aria-label="Metric" value={metric} onchange={(e) => setQuery({ metric: e.currentTarget.value })}>
      <option value="">Main metrics</option>
      {#each names as name (name)}<option value={name}>{name}</option>{/each}
    </select>
    <TimeRange />
    {#if history.value}<span class="muted">On node {history.value.Node}</span>{/if}
    {#if database}<a class="ml-auto" href={link("metrics", {}, "")}>Server metrics</a>{/if}
  </div>
  {#if history.failure}<ErrorMessage error={history.failure} />{/if}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
  <div class="body" role="region" aria-label="Charts" tabindex="0">
    {#if selected}<p class="muted">{selected.Help}</p>{/if}
    {#if charts.length > 0 && times.length > 0}
      <Charts {times} {charts} height={metric ? 360 : 170} />
    {:else if history.value && !history.failure}
      <p class="muted">No measurements on this node yet.</p>
    {/if}
  </div>
</div>

<style>
  select {
    max-width: 100%;
  }
  p {
    margin-bottom: var(--gap);
  }
</style>
