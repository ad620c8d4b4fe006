<!-- Shows which query shapes cost this node the most, the slow-query log, and advice. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { databasePath } from "../../lib/api";
  import { formatCount, formatDuration, formatTime, pluralize } from "../../lib/format";
  import { PolledResource } from "../../lib/polled.svelte";
  import { currentRoute, link } from "../../lib/router.svelte";

  interface QueryInfo {
    Kind: string;
    Shape: string;
    IndexName?: string;
    Results: number;
    Scanned: number;
  }
  interface Shape extends QueryInfo {
    Id: string;
    Calls: number;
    Errors: number;
    LastError?: string;
    StaleCalls: number;
    HintCalls?: number;
    Hints?: { Kind: string; Calls: number; LastSeenAt: string }[];
    TotalInMs: number;
    P50InMs: number;
    P99InMs: number;
    Marks?: { Kind: string; At: string; Text: string }[];
    Advice?: { Kind: string; Text: string; Query: string; Calls: number }[];
  }
  interface SlowQuery extends QueryInfo {
    StartTime: string;
    DurationInMs: number;
    IndexWaitInMs: number;
    Error?: string;
    TraceId?: string;
  }

  const FIRST_ROWS = 20; // rows in each table until the user asks for all
  const INDEX_ADVICE_POLL_MS = 60_000; // the request can involve other nodes
  const COLUMNS = [
    { key: "TotalInMs", title: "Total time", format: formatDuration },
    { key: "Calls", title: "Calls", format: formatCount },
    { key: "P50InMs", title: "p50", format: formatDuration },
    { key: "P99InMs", title: "p99", format: formatDuration },
    { key: "Results", title: "Results", format: formatCount },
    { key: "Scanned", title: "Scanned", format: formatCount },
  ] as const;

  const path = (name: string) => databasePath(currentRoute.database, `debug/queries/${name}`);
  const shapes = new PolledResource<{ NodeTag: string; Since: string; Calls: number; TotalInMs: number; Results: Shape[] }>(path("shapes"));
  const slow = new PolledResource<{ ThresholdInMs: number; Results: SlowQuery[] }>(path("slow"));
  const indexAdvice = new PolledResource<{ Results: { Index: string; Text: string }[] }>(
    path("index-advice"),
    undefined,
    INDEX_ADVICE_POLL_MS,
  );

  let search = $state("");
  let sortKey = $state<(typeof COLUMNS)[number]["key"]>("TotalInMs");
  let shapeLimit = $state(FIRST_ROWS);
  let slowLimit = $state(FIRST_ROWS);

  const matches = (q: QueryInfo & Pick<Shape, "Hints">) =>
    [q.Shape, q.IndexName, ...(q.Hints ?? []).map((hint) => hint.Kind)].join(" ").toLowerCase().includes(search.trim().toLowerCase());
  const shapeRows = $derived((shapes.value?.Results ?? []).filter(matches).sort((a, b) => b[sortKey] - a[sortKey]));
  const slowRows = $derived((slow.value?.Results ?? []).filter(matches));
  const failed = $derived([shapes, slow, indexAdvice].find((resource) => resource.failure));
</script>

{#snippet query(q: QueryInfo)}
  <code>{q.Shape}</code>
  {#if ["stream", "patch", "delete"].includes(q.Kind)}<span class="tag">{q.Kind}</span>{/if}
  {#if q.IndexName}<a class="small" href={link("index", { name: q.IndexName })}>{q.IndexName}</a>{/if}
{/snippet}

<div class="view">
  <div class="toolbar">
    <input class="input" type="search" aria-label="Filter by query or index" placeholder="Filter by query or index" bind:value={search} />
    {#if shapes.value}
      <span class="muted">
        {pluralize(shapes.value.Calls, "query", "queries")} on node {shapes.value.NodeTag} since {formatTime(shapes.value.Since)}
      </span>
    {/if}
  </div>
  <div class="body">
    {#if failed}<ErrorMessage error={failed.failure} retry={failed.refresh} />{/if}
    {#if shapes.value}
      <h2>Most expensive queries</h2>
      <div class="card flush scroll-x">
        <table class="data-table" aria-label="Most expensive queries">
          <thead>
            <tr>
              <th>Query</th><th>Share of time</th>
              {#each COLUMNS as { key, title } (key)}
                <th class="number" aria-sort={sortKey === key ? "descending" : undefined}>
                  <button onclick={() => (sortKey = key)}>
                    {title}{#if sortKey === key}<span aria-hidden="true">&nbsp;↓</span>{/if}
                  </button>
                </th>
              {/each}
            </tr>
          </thead>
          <tbody>
            {#each shapeRows.slice(0, shapeLimit) as shape (shape.Id)}
              {const percent = $derived(Math.round((100 * shape.TotalInMs) / (shapes.value.TotalInMs || 1)))}
              <tr>
                <td class="text">
                  {@render query(shape)}
                  {#if shape.Errors}<span class="tag error" title={shape.LastError}>{pluralize(shape.Errors, "error")}</span>{/if}
                  {#if shape.StaleCalls}<span class="tag">{formatCount(shape.StaleCalls)} stale</span>{/if}
                  {#if shape.HintCalls}<span class="tag warning">{formatCount(shape.HintCalls)} with hints</span>{/if}
                  {#each shape.Hints ?? [] as hint (hint.Kind)}
                    <div class="warning small">{hint.Kind} in {pluralize(hint.Calls, "call")}, last at {formatTime(hint.LastSeenAt)}</div>
                  {/each}
                  {#each shape.Marks ?? [] as mark (mark.Kind)}
                    <div class="warning small">{formatTime(mark.At)}: {mark.Text}</div>
                  {/each}
                  {#each shape.Advice ?? [] as advice (advice.Kind)}
                    <div class="advice">
                      <strong>Advice for {pluralize(advice.Calls, "call")}:</strong>
                      {advice.Text}
                      {#if advice.Query !== shape.Shape}<code>{advice.Query}</code>{/if}
                    </div>
                  {/each}
                </td>
                <td><span class="percent-bar"><i style:width="{percent}%"></i></span> {percent}%</td>
                {#each COLUMNS as { key, format } (key)}<td class="number">{format(shape[key])}</td>{/each}
              </tr>
            {:else}
              <tr><td colspan="8" class="muted">{search ? "No matching queries." : "No queries yet."}</td></tr>
            {/each}
          </tbody>
        </table>
      </div>
      {#if shapeRows.length > shapeLimit}
        <button class="button" onclick={() => (shapeLimit = Infinity)}>Show all {formatCount(shapeRows.length)} queries</button>
      {/if}
    {/if}

    {#if indexAdvice.value?.Results.length}
      <h2>Indexes to delete</h2>
      <div class="card flush">
        <table class="data-table" aria-label="Indexes to delete">
          <thead><tr><th>Index</th><th>Advice</th></tr></thead>
          <tbody>
            {#each indexAdvice.value.Results as advice (advice.Index)}
              <tr>
                <td class="wrap"><a href={link("index", { name: advice.Index })}>{advice.Index}</a></td><td class="wrap">{advice.Text}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </div>
    {/if}

    {#if slow.value}
      <h2>Slow queries <span class="muted small">{formatCount(slow.value.ThresholdInMs)} ms or longer</span></h2>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <div class="card flush scroll-x" tabindex="0" role="group" aria-label="Slow-query log">
        <table class="data-table" aria-label="Slow queries">
          <thead>
            <tr>
              <th>Query</th><th>Started</th>
              {#each ["Duration", "Index wait", "Results", "Scanned"] as title (title)}<th class="number">{title}</th>{/each}
            </tr>
          </thead>
          <tbody>
            {#each slowRows.slice(0, slowLimit) as q}
              <tr>
                <td class="text">
                  {@render query(q)}
                  {#if q.Error}<span class="tag error">{q.Error}</span>{/if}
                  {#if q.TraceId}<div class="muted small">Trace {q.TraceId}</div>{/if}
                </td>
                <td>{formatTime(q.StartTime)}</td>
                <td class="number">{formatDuration(q.DurationInMs)}</td>
                <td class="number">{q.IndexWaitInMs ? formatDuration(q.IndexWaitInMs) : ""}</td>
                <td class="number">{formatCount(q.Results)}</td>
                <td class="number">{formatCount(q.Scanned)}</td>
              </tr>
            {:else}
              <tr><td colspan="6" class="muted">{search ? "No matching queries." : "No slow queries."}</td></tr>
            {/each}
          </tbody>
        </table>
      </div>
      {#if slowRows.length > slowLimit}
        <button class="button" onclick={() => (slowLimit = Infinity)}>Show all {slowRows.length} slow queries</button>
      {/if}
    {/if}
  </div>
</div>

<style>
  h2 {
    margin: 20px 0 8px;
  }
  h2:first-child {
    margin-top: 0;
  }
  th,
  td {
    vertical-align: top;
    white-space: nowrap;
  }
  th button {
    padding: 0;
    border: 0;
    background: none;
    color: inherit;
    font: inherit;
    cursor: pointer;
  }
  .text,
  .wrap {
    white-space: normal;
    overflow-wrap: anywhere;
  }
  .wrap:first-child {
    width: 25%;
  }
  .text {
    width: 55%;
    min-width: 240px;
  }
  code {
    display: block;
    white-space: pre-wrap;
  }
  .percent-bar {
    display: inline-block;
    width: 60px;
    min-width: 0;
  }
  .advice {
    margin-top: 6px;
    padding: 6px 10px;
    border-radius: var(--radius);
    background: var(--warning-bg);
  }
  .advice code,
  .button {
    margin-top: 6px;
  }
</style>
