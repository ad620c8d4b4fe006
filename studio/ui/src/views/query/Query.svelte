<!-- The query view: runs an RQL query and shows every part of the response. -->
<script lang="ts">
  import { untrack } from "svelte";
  import Download from "@lucide/svelte/icons/download";
  import Play from "@lucide/svelte/icons/play";
  import Square from "@lucide/svelte/icons/square";

  import QueryInput from "../../components/QueryInput.svelte";
  import Editor from "../../components/Editor.svelte";
  import QueryHistory, { recordRecent, recentQueries } from "../../components/QueryHistory.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { apiUrl, databasePath } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { registerShortcuts } from "../../lib/shortcuts";
  import { formatJson } from "../../lib/json";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { spreadsheetParams } from "../../lib/spreadsheet";
  import { may } from "../../lib/session.svelte";
  import { currentDatabase, refreshState } from "../../lib/state.svelte";
  import CodeDialog from "./CodeDialog.svelte";
  import Facets from "./Facets.svelte";
  import Highlights from "./Highlights.svelte";
  import { applyHint, refusedHints, type Hint } from "./hints";
  import Hints from "./Hints.svelte";
  import { findLocations } from "./locations";
  import { numericColumns } from "./report-chart";
  import ResultTable from "./ResultTable.svelte";
  import { isIndex, QueryRun, shortIndexName } from "./run.svelte";
  import Samples from "./Samples.svelte";
  import { findGraphs } from "./series";
  import Steps from "./Steps.svelte";
  import Timings from "./Timings.svelte";

  // Without a query in the URL, the editor starts with the most recent query.
  const lastQuery = currentRoute.query.q === undefined ? recentQueries("queries", currentRoute.database)[0] : undefined;
  let text = $state(currentRoute.query.q ?? lastQuery?.text ?? "");
  let parameters = $state(currentRoute.query.p ?? lastQuery?.parameters ?? ""); // JSON text
  // the editor for parameters is visible
  let showParameters = $state(currentRoute.query.p !== undefined || !!lastQuery?.parameters);
  let showCode = $state(false); // the dialog with the query as code is open
  let columnFilter = $state(""); // limits the table to matching columns
  let showHistory = $state(false); // the dialog with saved and recent queries is open
  let run = $state.raw<QueryRun | null>(null);
  // lastRunKey identifies the last query that was run. runQuery writes its query to the URL, and
  // the key keeps the effect that watches the URL from running that query again.
  let lastRunKey = "";
  const runKey = (q: string, p: string, explain: boolean) => `${explain}\n${q}\n${p}`;

  function runQuery(explain = false) {
    if (!text.trim()) return;
    run?.cancel();
    if (run?.text !== text) columnFilter = "";
    run = new QueryRun(currentRoute.database, text, parameters, explain);
    recordRecent("queries", currentRoute.database, text, parameters);
    lastRunKey = runKey(text, parameters, explain);
    setQuery({ q: text, p: parameters, explain });
  }

  // runText replaces the text and the parameters in the editors, and runs the new query.
  function runText(query: string, queryParameters = "") {
    [text, parameters] = [query, queryParameters];
    runQuery();
  }

  // fix returns the click handler that applies the suggestion of a hint and runs the query again,
  // or undefined if the suggestion cannot be applied.
  function fix(hint: Hint) {
    const fixed = applyHint(text, hint);
    return fixed === undefined ? undefined : () => runText(fixed, parameters);
  }

  // the editor handles this shortcut itself while it has the focus
  $effect(() => registerShortcuts({ keys: "mod+Enter", description: "Run the query", run: () => runQuery() }));

  // The notice "Running the query…" appears only after this long, when most queries have finished.
  const SLOW_NOTICE_MS = 700;
  const slowNoticeDelay = () => new Promise((resolve) => setTimeout(resolve, SLOW_NOTICE_MS));

  // Run the query when a link to another query is opened while this view is shown.
  $effect(() => {
    const { q, p = "" } = currentRoute.query;
    const explain = currentRoute.query.explain !== undefined;
    untrack(() => {
      if (!q || runKey(q, p, explain) === lastRunKey) return;
      [text, parameters] = [q, p];
      showParameters ||= p !== "";
      runQuery(explain);
    });
  });

  // Refresh so that a new auto-index appears in the status bar at once.
  $effect(() => {
    if (run?.response) void refreshState();
  });
  // Show the parameters after a failure, because they may be wrong or missing.
  $effect(() => {
    if (run?.failure && (run.parameters || /\$\w/.test(run.text))) showParameters = true;
  });
  $effect(() => () => run?.cancel());

  const response = $derived(run?.response);
  const refused = $derived(refusedHints(run?.failure));
  // facets holds the results of a facet query, and is null for any other query. The query text is
  // checked too, because an ordinary result may also have a property named Values.
  const facets = $derived(response?.Results[0]?.Values !== undefined && /\bfacet\s*\(/i.test(run!.text) ? response.Results : null);
  const locations = $derived(response && !facets ? findLocations(response.Results) : []);
  const graphs = $derived(response && !facets ? findGraphs(response.Results) : []);
  const CHART_RESULTS_MAX = 2000;
  // Only the results of a grouping or of a map-reduce index have no ID.
  const hasChart = $derived(!!response && response.rows.length > 1 && !response.rows[0]!.id && numericColumns(response.Results).length > 0);
  const included = $derived(Object.entries(response?.Includes ?? {}));

  const tabs = $derived(
    run?.plan
      ? [{ key: "plan", title: "Plan" }]
      : response
        ? [
            facets ? { key: "facets", title: "Facets" } : { key: "rows", title: "Table" },
            ...(hasChart ? [{ key: "chart", title: "Chart" }] : []),
            { key: "json", title: "JSON" },
            ...(included.length ? [{ key: "includes", title: `Includes (${included.length})` }] : []),
            ...(response.Highlightings ? [{ key: "highlights", title: "Highlights" }] : []),
            ...(response.Explanations ? [{ key: "explanations", title: "Explanations" }] : []),
            ...(response.Timings ? [{ key: "timings", title: "Timings" }] : []),
            ...(graphs.length ? [{ key: "graph", title: "Graph" }] : []),
            ...(locations.length ? [{ key: "map", title: "Map" }] : []),
          ]
        : [],
  );
  const tab = $derived(tabs.find((t) => t.key === currentRoute.query.tab) ?? tabs[0]);

  const downloadUrl = (formatParams: Record<string, string>) => {
    const query = { query: run!.text, parameters: run!.parameters, ...formatParams };
    return apiUrl(databasePath(currentRoute.database, "streams/queries"), query).href;
  };
</script>

<div class="view">
  <div class="toolbar">
    {#if run?.busy}
      <button class="button" onclick={() => run!.cancel()}><Square size={13} /> Cancel</button>
    {:else}
      <button class="button primary" disabled={!text.trim()} onclick={() => runQuery()}><Play size={13} /> Run</button>
    {/if}
    <button class="button" disabled={!text.trim()} onclick={() => runQuery(true)}>Explain</button>
    <button class="button" aria-expanded={showParameters} onclick={() => (showParameters = !showParameters)}>Parameters</button>
    <button class="button" onclick={() => (showHistory = true)}>Saved and recent</button>
    <button class="button" disabled={!text.trim()} onclick={() => (showCode = true)}>View as code</button>
    {#if may("write")}<a class="button ml-auto" href={link("patch", { q: text, p: parameters })}>Patch these documents</a>{/if}
  </div>
  <QueryInput
    label="Query"
    bind:text
    bind:parameters
    {showParameters}
    lastError={run ? { text: run.text, error: run.failure } : undefined}
    submit={() => runQuery()}
    hint="from Orders where Freight > 100  // Ctrl+Enter to run"
  />
  {#if run?.failure}
    <ErrorMessage error={refused.length ? "The setting Query.FailOnHints refuses this query because of these hints:" : run.failure} />
  {/if}
  <!-- A proposed query replaces the whole text, so it is not offered once the user has edited that. -->
  <Hints
    hints={refused.length ? refused : (response?.Hints ?? [])}
    {fix}
    useQuery={run?.text === text ? (query) => runText(query, parameters) : undefined}
  />
  {#if run?.busy}
    {#await slowNoticeDelay() then}
      <p class="empty-state muted" role="status">
        Running the query…
        {#if currentDatabase.stats?.Indexes.some((i) => i.IsStale)}
          It may be waiting for an index to finish building. <a href={link("indexes")}>View progress</a>
        {/if}
      </p>
    {/await}
  {/if}

  {#if !run || !text.trim()}
    <Samples onSelect={runText} />
  {:else if tabs.length}
    <div class="tabs">
      <div role="tablist" aria-label="Results">
        {#each tabs as t (t.key)}
          <button role="tab" aria-selected={t === tab} onclick={() => setQuery({ tab: t.key })}>{t.title}</button>
        {/each}
      </div>
      {#if tab!.key === "rows" && run.count > 0}
        <input
          class="input"
          type="search"
          aria-label="Filter columns"
          placeholder="Filter columns"
          title="Parts of column names, separated by commas"
          bind:value={columnFilter}
        />
      {/if}
      {#if response}
        <div class="result-summary">
          <span class="small">
            {pluralize(response.TotalResults, "result")} in {response.DurationInMs} ms from
            {#if isIndex(response.IndexName)}
              <a href={link("index", { name: response.IndexName })} title={response.IndexName}>{shortIndexName(response.IndexName)}</a>
            {:else}
              {response.IndexName}
            {/if}
            {#if response.IsStale}<b class="tag warning">Stale: some changes are not indexed yet</b>{/if}
            {#each response.Warnings ?? [] as warning (warning)}<b class="tag warning" title={warning}>Answered by a scan</b>{/each}
          </span>
          <a class="button ghost" href={downloadUrl(spreadsheetParams)} download="{currentRoute.database}.csv">
            <Download size={13} /> CSV
          </a>
          <a class="button ghost" href={downloadUrl({ format: "array" })} download="{currentRoute.database}.json">
            <Download size={13} /> JSON
          </a>
        </div>
      {/if}
    </div>
    <div class="tab-panel" role="tabpanel" tabindex="0" aria-label={tab!.title}>
      {#if tab!.key === "rows"}
        {#if run!.count}{#key run}<ResultTable
              sampleRows={response!.rows}
              isRanked={/\b(search|score)\s*\(/i.test(run!.text)}
              count={run!.count}
              row={run!.row}
              onVisibleRange={run!.setVisibleRange}
              {columnFilter}
            />{/key}{:else}<p class="empty-state muted">No results.</p>{/if}
      {:else if tab!.key === "facets"}
        <Facets facets={facets!} />
      {:else if tab!.key === "json"}
        <Editor label="Results as JSON" language="json" readonly value={formatJson(response!.raw.get("Results")!)} />
      {:else if tab!.key === "includes"}
        <Editor label="Includes as JSON" language="json" readonly value={formatJson(response!.raw.get("Includes")!)} />
      {:else if tab!.key === "highlights"}
        <Highlights highlightings={response!.Highlightings!} />
      {:else if tab!.key === "explanations"}
        <div class="explanations">
          {#each Object.entries(response!.Explanations!) as [id, lines] (id)}
            <h3><a href={link("document", { id })}>{id}</a></h3>
            <pre class="mono">{lines.join("\n")}</pre>
          {/each}
        </div>
      {:else if tab!.key === "timings"}
        {#if response!.Steps}<Steps steps={response!.Steps} />{/if}
        <Timings timing={response!.Timings!} />
      {:else if tab!.key === "chart"}
        {#await Promise.all([import("./ReportChart.svelte"), run.fetchResults(CHART_RESULTS_MAX)]) then [{ default: ReportChart }, results]}
          <ReportChart {results} />
          {#if results.length === CHART_RESULTS_MAX}<p class="empty-state muted">
              The chart shows the first {pluralize(CHART_RESULTS_MAX, "result")}.
            </p>{/if}
        {:catch e}<ErrorMessage error={e} />{/await}
      {:else if tab!.key === "map"}
        {#await import("./ResultMap.svelte") then { default: ResultMap }}<ResultMap
            {locations}
            rows={response!.Results.length}
          />{:catch e}<ErrorMessage error={e} />{/await}
      {:else if tab!.key === "graph"}
        {#await import("./Graphs.svelte") then { default: Graphs }}<Graphs {graphs} />{:catch e}<ErrorMessage error={e} />{/await}
      {:else if tab!.key === "plan"}
        {const name = $derived(run!.plan!.IndexName)}
        {const candidates = $derived(run!.plan!.Results.filter((p) => isIndex(p.Index)))}
        <p class="empty-state">
          {#if !name}
            No index covered this query, so measuring its steps creates an auto-index.
          {:else if isIndex(name)}
            <a href={link("index", { name })}>{name}</a> answers this query.
          {:else}
            This query needs no index. It reads the documents directly.
          {/if}
        </p>
        {#if run.steps}<Steps steps={run.steps} />{/if}
        {#if candidates.length}
          <table class="data-table">
            <thead><tr><th>Auto-index</th><th>Reason</th></tr></thead>
            <tbody>
              {#each candidates as p (p.Index)}
                <tr><td><a href={link("index", { name: p.Index })}>{p.Index}</a></td><td>{p.Reason}</td></tr>
              {/each}
            </tbody>
          </table>
        {/if}
      {/if}
    </div>
  {/if}
</div>

{#if showHistory}
  <QueryHistory
    kind="queries"
    {text}
    {parameters}
    close={() => (showHistory = false)}
    onSelect={(q) => {
      showHistory = false;
      runText(q.text, q.parameters);
    }}
  />
{/if}
{#if showCode}<CodeDialog {text} {parameters} close={() => (showCode = false)} />{/if}

<style>
  .view {
    overflow-y: auto;
  }
  .tabs {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 8px;
    padding: 0 12px;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
  }
  .tabs input {
    width: 140px;
    height: 26px;
  }
  .result-summary {
    display: flex;
    align-items: center;
    min-width: 0;
    margin-left: auto;
  }
  .result-summary span {
    overflow-wrap: anywhere;
  }
  .result-summary span a {
    text-decoration: underline;
  }
  .tab-panel {
    flex: 1;
    min-height: 160px;
    overflow: auto;
  }
  .empty-state {
    padding: 16px;
  }
  .explanations {
    display: grid;
    gap: 10px;
    padding: 12px 16px;
  }
</style>
