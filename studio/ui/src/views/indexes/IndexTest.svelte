<!-- Runs an unsaved index definition on some documents, and shows the output. -->
<script lang="ts" module>
  export interface IndexingError {
    Document: string | null;
    Action: "Map" | "Reduce";
    Error: string; // starts with the position: "line 1, column 5: …"
  }
</script>

<script lang="ts">
  import Play from "@lucide/svelte/icons/play";

  import { databasePath, send, type ApiError } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { rawElements, rawProperties } from "../../lib/json";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import ResultTable from "../query/ResultTable.svelte";
  import { parseRow, type Row } from "../query/run.svelte";
  import { indexQuery, type Definition } from "./indexes";

  // onResult is called after each run, with the error of the request, or null, and with the errors
  // of the documents that could not be indexed.
  let { definition, onResult }: { definition: Definition; onResult: (failure: ApiError | null, errors: IndexingError[]) => void } =
    $props();

  interface TestResult {
    documents: number; // the number of documents that the test indexed
    truncated: boolean; // some documents or results were omitted
    mapResults: Row[];
    reduceResults: Row[] | null; // null if the index has no reduce
    queryResults: Row[] | null; // null if the user entered no query condition
    errors: IndexingError[];
  }

  let result = $state.raw<TestResult | null>(null);
  let busy = $state(false);
  // The IDs of the documents to test, separated by spaces or commas.
  const ids = $derived(currentRoute.query.docs ?? "");
  // The part of the query after "from index 'Name'", such as a where clause.
  const condition = $derived(currentRoute.query.q ?? "");
  const name = $derived(definition.Name || "Test");

  const parseRows = (text: string | undefined) => (text && text !== "null" ? rawElements(text).map(parseRow) : null);

  async function run() {
    if (busy) return;
    busy = true;
    try {
      const body = {
        Definition: { ...definition, Name: name, Reduce: definition.Reduce?.trim() || null },
        Ids: ids.split(/[\s,]+/).filter(Boolean),
        Query: condition && `${indexQuery(name)} ${condition}`,
        PageSize: 1000,
      };
      if (body.Ids.length === 0) body.Ids = null as any;
      const raw = rawProperties(await (await send("POST", databasePath(currentRoute.database, "indexes/test"), { body })).text());
      const mapResults = rawElements(raw.get("MapResults")!).flatMap((text) => {
        const mapResult = rawProperties(text);
        const id = JSON.parse(mapResult.get("Document")!);
        return rawElements(mapResult.get("Rows")!).map((row) => ({ ...parseRow(row), id }));
      });
      const queryResults = raw.get("QueryResults")!;
      result = {
        documents: JSON.parse(raw.get("Documents")!),
        truncated: raw.get("EndedBy") !== '"Done"' || raw.get("AllReduceResults") === "false",
        mapResults,
        reduceResults: parseRows(raw.get("ReduceResults")),
        queryResults: queryResults === "null" ? null : parseRows(rawProperties(queryResults).get("Results")),
        errors: JSON.parse(raw.get("Errors")!),
      };
      onResult(null, result.errors);
    } catch (e) {
      result = null;
      onResult(e as ApiError, []);
    }
    busy = false;
  }
  void run();

  const tabs = $derived(
    result
      ? [
          { key: "maps", title: `Entries (${formatCount(result.mapResults.length)})`, rows: result.mapResults },
          ...(result.reduceResults
            ? [{ key: "results", title: `Results (${formatCount(result.reduceResults.length)})`, rows: result.reduceResults }]
            : []),
          ...(result.queryResults
            ? [{ key: "found", title: `Query (${formatCount(result.queryResults.length)})`, rows: result.queryResults }]
            : []),
          ...(result.errors.length ? [{ key: "failed", title: `Errors (${formatCount(result.errors.length)})`, rows: [] }] : []),
        ]
      : [],
  );
  // If the URL names no tab, the second tab is shown if there is one: the reduce results, the query
  // results or the errors.
  const tab = $derived(tabs.find((t) => t.key === currentRoute.query.test) ?? tabs[1] ?? tabs[0]);
</script>

<section aria-label="Test">
  <form onsubmit={(e) => (e.preventDefault(), run())}>
    <input
      class="input ids"
      aria-label="Documents"
      placeholder="Document IDs (default: first 100)"
      value={ids}
      oninput={(e) => setQuery({ docs: e.currentTarget.value })}
    />
    <label class="query">
      <span class="mono">{indexQuery(name)}</span>
      <input
        class="input mono"
        aria-label="Query"
        placeholder="where …"
        value={condition}
        oninput={(e) => setQuery({ q: e.currentTarget.value })}
      />
    </label>
    <button class="button" disabled={busy}><Play size={13} /> Run</button>
  </form>
  {#if result && tab}
    <div class="tabs">
      <div role="tablist" aria-label="Test results">
        {#each tabs as t (t.key)}
          <button role="tab" aria-selected={t === tab} onclick={() => setQuery({ test: t.key })}>{t.title}</button>
        {/each}
      </div>
      <span class="small muted">
        From {pluralize(result.documents, "document")}{#if result.truncated}, truncated{/if}. Nothing was saved.
      </span>
    </div>
    <div class="tab-panel" role="tabpanel" tabindex="0" aria-label={tab.title}>
      {#if tab.key === "failed"}
        <table class="data-table">
          <thead><tr><th>Document</th><th>Step</th><th>Error</th></tr></thead>
          <tbody>
            {#each result.errors as f, i (i)}
              <tr>
                <td>
                  {#if f.Document}<a href={link("document", { id: f.Document })}>{f.Document}</a>{/if}
                </td>
                <td>{f.Action}</td>
                <td><pre class="mono">{f.Error}</pre></td>
              </tr>
            {/each}
          </tbody>
        </table>
      {:else if tab.rows.length}
        {#key tab.rows}<ResultTable sampleRows={tab.rows} count={tab.rows.length} row={(i) => tab.rows[i]} />{/key}
      {:else}
        <p class="empty-state muted">No results.</p>
      {/if}
    </div>
  {/if}
</section>

<style>
  section {
    display: flex;
    flex: none;
    flex-direction: column;
    height: 45%;
    border-top: 2px solid var(--border);
    background: var(--surface);
  }
  form,
  .tabs,
  .query {
    display: flex;
    align-items: center;
    gap: 8px;
  }
  form {
    padding: 8px 16px;
  }
  .ids {
    flex: 1;
  }
  .query {
    flex: 2;
  }
  .query .input {
    flex: 1;
  }
  .tabs {
    padding: 0 12px;
    border-bottom: 1px solid var(--border);
  }
  .tabs > span {
    margin-left: auto;
  }
  .tab-panel {
    flex: 1;
    min-height: 0;
    overflow: auto;
  }
  .empty-state {
    padding: 16px;
  }
  @media (max-width: 760px) {
    form,
    .tabs {
      flex-wrap: wrap;
    }
    .query {
      flex-basis: 100%;
    }
  }
</style>
