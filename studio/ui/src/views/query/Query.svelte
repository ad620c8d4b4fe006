<!-- The query view: runs an RQL query and shows every part of the response. -->
<script lang="ts">
  import { untrack } from "svelte";
  import Download from "@lucide/svelte/icons/download";
  import Play from "@lucide/svelte/icons/play";
  import Square from "@lucide/svelte/icons/square";

  import Ask from "../../components/Ask.svelte";
  import Editor from "../../components/Editor.svelte";
  import History, { ran, recentOf } from "../../components/History.svelte";
  import Problem from "../../components/Problem.svelte";
  import { address, of } from "../../lib/api";
  import { many } from "../../lib/format";
  import { shortcuts } from "../../lib/keys";
  import { format } from "../../lib/json";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import { forSpreadsheet } from "../../lib/spreadsheet";
  import { may } from "../../lib/session.svelte";
  import { current, refresh } from "../../lib/state.svelte";
  import Code from "./Code.svelte";
  import Facets from "./Facets.svelte";
  import Highlights from "./Highlights.svelte";
  import { corrected, type Hint } from "./hints";
  import Hints from "./Hints.svelte";
  import { placesOf } from "./places";
  import Rows from "./Rows.svelte";
  import { isIndex, Run, shortName } from "./run.svelte";
  import Samples from "./Samples.svelte";
  import { graphsOf } from "./series";
  import Timings from "./Timings.svelte";

  const last = place.query.q === undefined ? recentOf("queries", place.database)[0] : undefined;
  let text = $state(place.query.q ?? last?.text ?? "");
  let parameters = $state(place.query.p ?? last?.parameters ?? ""); // JSON text
  // the editor for parameters is visible
  let asking = $state(place.query.p !== undefined || !!last?.parameters);
  let coding = $state(false); // the dialog with the query as code is open
  let only = $state(""); // limits the table to matching columns
  let looking = $state(false); // the dialog with saved and recent queries is open
  let run = $state.raw<Run | null>(null);
  let linked = ""; // identifies the query in the URL, once it has been run
  const key = (q: string, p: string, explain: boolean) => `${explain}\n${q}\n${p}`;

  function start(explain = false) {
    if (!text.trim()) return;
    run?.cancel();
    if (run?.text !== text) only = "";
    run = new Run(place.database, text, parameters, explain);
    ran("queries", place.database, text, parameters);
    linked = key(text, parameters, explain);
    setQuery({ q: text, p: parameters, explain });
  }

  function take(query: string, values = "") {
    [text, parameters] = [query, values];
    start();
  }

  function fix(hint: Hint) {
    const better = corrected(text, hint);
    return better === undefined ? undefined : () => take(better, parameters);
  }

  // the editor handles this shortcut itself while it has the focus
  $effect(() => shortcuts({ keys: "mod+Enter", does: "Run the query", run: () => start() }));

  const SOON_MS = 700; // most queries have finished by then
  const soon = () => new Promise((resolve) => setTimeout(resolve, SOON_MS));

  // Run the query when a link to another query is opened while this view is shown.
  $effect(() => {
    const { q, p = "" } = place.query;
    const explain = place.query.explain !== undefined;
    untrack(() => {
      if (!q || key(q, p, explain) === linked) return;
      [text, parameters] = [q, p];
      asking ||= p !== "";
      start(explain);
    });
  });

  // Refresh so that a new auto-index appears in the status bar at once.
  $effect(() => {
    if (run?.answer) void refresh();
  });
  // Show the parameters after a failure, because they may be wrong or missing.
  $effect(() => {
    if (run?.failure && (run.parameters || /\$\w/.test(run.text))) asking = true;
  });
  $effect(() => () => run?.cancel());

  const answer = $derived(run?.answer);
  const facets = $derived(answer?.Results[0]?.Values !== undefined && /\bfacet\s*\(/i.test(run!.text) ? answer.Results : null);
  const places = $derived(answer && !facets ? placesOf(answer.Results) : []);
  const graphs = $derived(answer && !facets ? graphsOf(answer.Results) : []);
  const included = $derived(Object.entries(answer?.Includes ?? {}));

  const tabs = $derived(
    run?.plan
      ? [{ key: "plan", title: "Plan" }]
      : answer
        ? [
            facets ? { key: "facets", title: "Facets" } : { key: "rows", title: "Table" },
            { key: "json", title: "JSON" },
            ...(included.length ? [{ key: "includes", title: `Includes (${included.length})` }] : []),
            ...(answer.Highlightings ? [{ key: "highlights", title: "Highlights" }] : []),
            ...(answer.Explanations ? [{ key: "explanations", title: "Explanations" }] : []),
            ...(answer.Timings ? [{ key: "timings", title: "Timings" }] : []),
            ...(graphs.length ? [{ key: "graph", title: "Graph" }] : []),
            ...(places.length ? [{ key: "map", title: "Map" }] : []),
          ]
        : [],
  );
  const tab = $derived(tabs.find((t) => t.key === place.query.tab) ?? tabs[0]);

  const download = (as: Record<string, string>) => {
    const query = { query: run!.text, parameters: run!.parameters, ...as };
    return address(of(place.database, "streams/queries"), query).href;
  };
</script>

<div class="view">
  <div class="bar">
    {#if run?.busy}
      <button class="button" onclick={() => run!.cancel()}><Square size={13} /> Cancel</button>
    {:else}
      <button class="button main" disabled={!text.trim()} onclick={() => start()}><Play size={13} /> Run</button>
    {/if}
    <button class="button" disabled={!text.trim()} onclick={() => start(true)}>Explain</button>
    <button class="button" aria-expanded={asking} onclick={() => (asking = !asking)}>Parameters</button>
    <button class="button" onclick={() => (looking = true)}>Saved and recent</button>
    <button class="button" disabled={!text.trim()} onclick={() => (coding = true)}>View as code</button>
    {#if may("write")}<a class="button push" href={link("patch", { q: text, p: parameters })}>Patch these documents</a>{/if}
  </div>
  <Ask
    label="Query"
    bind:text
    bind:parameters
    {asking}
    failed={run ? { text: run.text, error: run.failure } : undefined}
    submit={() => start()}
    hint="from Orders where Freight > 100  // Ctrl+Enter to run"
  />
  <Hints hints={answer?.Hints ?? []} {fix} />
  {#if run?.failure}<Problem error={run.failure} />{/if}
  {#if run?.busy}
    {#await soon() then}
      <p class="none soft" role="status">
        Running the query…
        {#if current.stats?.Indexes.some((i) => i.IsStale)}
          It may be waiting for an index to finish building. <a href={link("indexes")}>View progress</a>
        {/if}
      </p>
    {/await}
  {/if}

  {#if !run || !text.trim()}
    <Samples {take} />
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
          bind:value={only}
        />
      {/if}
      {#if answer}
        <div class="about">
          <span class="small">
            {many(answer.TotalResults, "result")} in {answer.DurationInMs} ms from
            {#if isIndex(answer.IndexName)}
              <a href={link("index", { name: answer.IndexName })} title={answer.IndexName}>{shortName(answer.IndexName)}</a>
            {:else}
              {answer.IndexName}
            {/if}
            {#if answer.IsStale}<b class="tag warn">Stale: some changes are not indexed yet</b>{/if}
            {#each answer.Warnings ?? [] as warning (warning)}<b class="tag warn" title={warning}>Answered by a scan</b>{/each}
          </span>
          <a class="button bare" href={download(forSpreadsheet)} download="{place.database}.csv"><Download size={13} /> CSV</a>
          <a class="button bare" href={download({ format: "array" })} download="{place.database}.json"><Download size={13} /> JSON</a>
        </div>
      {/if}
    </div>
    <div class="answer" role="tabpanel" tabindex="0" aria-label={tab!.title}>
      {#if tab!.key === "rows"}
        {#if run!.count}{#key run}<Rows first={answer!.rows} count={run!.count} row={run!.row} need={run!.need} {only} />{/key}{:else}<p
            class="none soft"
          >
            No results.
          </p>{/if}
      {:else if tab!.key === "facets"}
        <Facets facets={facets!} />
      {:else if tab!.key === "json"}
        <Editor label="Results as JSON" language="json" readonly value={format(answer!.written.get("Results")!)} />
      {:else if tab!.key === "includes"}
        <Editor label="Includes as JSON" language="json" readonly value={format(answer!.written.get("Includes")!)} />
      {:else if tab!.key === "highlights"}
        <Highlights highlightings={answer!.Highlightings!} />
      {:else if tab!.key === "explanations"}
        <div class="texts">
          {#each Object.entries(answer!.Explanations!) as [id, lines] (id)}
            <h3><a href={link("document", { id })}>{id}</a></h3>
            <pre class="mono">{lines.join("\n")}</pre>
          {/each}
        </div>
      {:else if tab!.key === "timings"}
        <Timings timing={answer!.Timings!} />
      {:else if tab!.key === "map"}
        {#await import("./Places.svelte") then { default: Places }}<Places {places} rows={answer!.Results.length} />{:catch e}<Problem
            error={e}
          />{/await}
      {:else if tab!.key === "graph"}
        {#await import("./Graphs.svelte") then { default: Graphs }}<Graphs {graphs} />{:catch e}<Problem error={e} />{/await}
      {:else if tab!.key === "plan"}
        {@const name = run!.plan!.IndexName}
        {@const others = run!.plan!.Results.filter((p) => isIndex(p.Index))}
        <p class="none">
          {#if !name}
            No index covers this query yet. Running it creates an auto-index.
          {:else if isIndex(name)}
            <a href={link("index", { name })}>{name}</a> answers this query.
          {:else}
            This query needs no index. It reads the documents directly.
          {/if}
        </p>
        {#if others.length}
          <table class="plain">
            <thead><tr><th>Auto-index</th><th>Reason</th></tr></thead>
            <tbody>
              {#each others as p (p.Index)}
                <tr><td><a href={link("index", { name: p.Index })}>{p.Index}</a></td><td>{p.Reason}</td></tr>
              {/each}
            </tbody>
          </table>
        {/if}
      {/if}
    </div>
  {/if}
</div>

{#if looking}
  <History
    kind="queries"
    {text}
    {parameters}
    close={() => (looking = false)}
    take={(q) => {
      looking = false;
      take(q.text, q.parameters);
    }}
  />
{/if}
{#if coding}<Code {text} {parameters} close={() => (coding = false)} />{/if}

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
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .tabs input {
    width: 140px;
    height: 26px;
  }
  .about {
    display: flex;
    align-items: center;
    min-width: 0;
    margin-left: auto;
  }
  .about span {
    overflow-wrap: anywhere;
  }
  .about span a {
    text-decoration: underline;
  }
  .answer {
    flex: 1;
    min-height: 160px;
    overflow: auto;
  }
  .none {
    padding: 16px;
  }
  .texts {
    display: grid;
    gap: 10px;
    padding: 12px 16px;
  }
</style>
