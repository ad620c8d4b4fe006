<!-- Runs an unsaved index definition on some documents, and shows the output. -->
<script lang="ts" module>
  export interface Failed {
    Document: string | null;
    Action: "Map" | "Reduce";
    Error: string; // starts with the position: "line 1, column 5: …"
  }
</script>

<script lang="ts">
  import Play from "@lucide/svelte/icons/play";

  import { of, send, type ApiError } from "../../lib/api";
  import { count, many } from "../../lib/format";
  import { elements, members } from "../../lib/json";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import Rows from "../query/Rows.svelte";
  import { rowOf, type Row } from "../query/run.svelte";
  import { queryOf, type Definition } from "./indexes";

  let { definition, told }: { definition: Definition; told: (failure: ApiError | null, failed: Failed[]) => void } = $props();

  interface Answer {
    documents: number;
    more: boolean; // some documents or results were omitted
    maps: Row[];
    results: Row[] | null;
    found: Row[] | null; // the results of the query
    failed: Failed[];
  }

  let answer = $state.raw<Answer | null>(null);
  let busy = $state(false);
  const ids = $derived(place.query.docs ?? ""); // separated by spaces or commas
  const condition = $derived(place.query.q ?? ""); // the part of the query after "from index"
  const name = $derived(definition.Name || "Test");

  const listOf = (text: string | undefined) => (text && text !== "null" ? elements(text).map(rowOf) : null);

  async function run() {
    if (busy) return;
    busy = true;
    try {
      const body = {
        Definition: { ...definition, Name: name, Reduce: definition.Reduce?.trim() || null },
        Ids: ids.split(/[\s,]+/).filter(Boolean),
        Query: condition && `${queryOf(name)} ${condition}`,
        PageSize: 1000,
      };
      if (body.Ids.length === 0) body.Ids = null as any;
      const written = members(await (await send("POST", of(place.database, "indexes/test"), { body })).text());
      const maps = elements(written.get("MapResults")!).flatMap((text) => {
        const of = members(text);
        const id = JSON.parse(of.get("Document")!);
        return elements(of.get("Rows")!).map((row) => ({ ...rowOf(row), id }));
      });
      const asked = written.get("QueryResults")!;
      answer = {
        documents: JSON.parse(written.get("Documents")!),
        more: written.get("EndedBy") !== '"Done"' || written.get("AllReduceResults") === "false",
        maps,
        results: listOf(written.get("ReduceResults")),
        found: asked === "null" ? null : listOf(members(asked).get("Results")),
        failed: JSON.parse(written.get("Errors")!),
      };
      told(null, answer.failed);
    } catch (e) {
      answer = null;
      told(e as ApiError, []);
    }
    busy = false;
  }
  void run();

  const tabs = $derived(
    answer
      ? [
          { key: "maps", title: `Entries (${count(answer.maps.length)})`, rows: answer.maps },
          ...(answer.results ? [{ key: "results", title: `Results (${count(answer.results.length)})`, rows: answer.results }] : []),
          ...(answer.found ? [{ key: "found", title: `Query (${count(answer.found.length)})`, rows: answer.found }] : []),
          ...(answer.failed.length ? [{ key: "failed", title: `Errors (${count(answer.failed.length)})`, rows: [] }] : []),
        ]
      : [],
  );
  const tab = $derived(tabs.find((t) => t.key === place.query.test) ?? tabs[1] ?? tabs[0]);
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
      <span class="mono">{queryOf(name)}</span>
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
  {#if answer && tab}
    <div class="tabs">
      <div role="tablist" aria-label="Test results">
        {#each tabs as t (t.key)}
          <button role="tab" aria-selected={t === tab} onclick={() => setQuery({ test: t.key })}>{t.title}</button>
        {/each}
      </div>
      <span class="small soft">
        From {many(answer.documents, "document")}{#if answer.more}, truncated{/if}. Nothing was saved.
      </span>
    </div>
    <div class="answer" role="tabpanel" tabindex="0" aria-label={tab.title}>
      {#if tab.key === "failed"}
        <table class="plain">
          <thead><tr><th>Document</th><th>Step</th><th>Error</th></tr></thead>
          <tbody>
            {#each answer.failed as f, i (i)}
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
        {#key tab.rows}<Rows first={tab.rows} count={tab.rows.length} row={(i) => tab.rows[i]} />{/key}
      {:else}
        <p class="none soft">No results.</p>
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
    border-top: 2px solid var(--line);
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
    border-bottom: 1px solid var(--line);
  }
  .tabs > span {
    margin-left: auto;
  }
  .answer {
    flex: 1;
    min-height: 0;
    overflow: auto;
  }
  .none {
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
