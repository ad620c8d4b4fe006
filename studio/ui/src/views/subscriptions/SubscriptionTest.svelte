<!-- Tests an unsaved subscription query, and shows what workers would receive. -->
<script lang="ts">
  import FlaskConical from "@lucide/svelte/icons/flask-conical";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { isAborted, errorMessage, send } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { rawElements, formatJson, rawProperties } from "../../lib/json";
  import { formatShortcut } from "../../lib/shortcuts";
  import { link } from "../../lib/router.svelte";
  import Card from "./Card.svelte";
  import { startPoint, type Draft } from "./draft";
  import { subscriptionsPath } from "./subscriptions";

  let {
    draft,
    position,
    onResult,
  }: {
    draft: Draft;
    // The change vector up to which the saved subscription has been processed.
    position?: string | null;
    // Called after each test, with the tested query and its error messages.
    onResult: (query: string, errors: string[]) => void;
  } = $props();

  interface DocumentResult {
    id: string;
    json: string; // raw JSON, because JSON.parse would round long integers
    error?: string;
    deleted: boolean;
  }

  interface TestResult {
    query: string;
    results: DocumentResult[];
    skipped: string[]; // the requested IDs that produced no result
    includes: string[]; // document IDs
    scanned: number; // the number of documents that the server examined
    complete: boolean; // there were no more documents to examine
  }

  const SAMPLE_SIZE = 10;

  // scope selects the documents to test: the first matches, the matches after the start point of
  // the draft, or the documents listed in ids.
  let scope = $state<"first" | "start" | "ids">("first");
  let ids = $state(""); // one per line, because an ID may contain spaces and commas
  let result = $state.raw<TestResult | null>(null);
  let failure = $state.raw<unknown>(null);
  let controller = $state.raw<AbortController | null>(null); // set while a test is running

  $effect(() => () => controller?.abort());

  // parseResult parses one result. A document for which the query failed has no @metadata, but the
  // properties Id and Exception.
  function parseResult(json: string): DocumentResult {
    const { "@metadata": metadata, Id, Exception } = JSON.parse(json);
    if (!metadata) return { id: Id, json, error: Exception, deleted: false };
    return { id: metadata["@id"], json, deleted: metadata["@deleted"] === true };
  }

  async function runTest(query: string, signal: AbortSignal): Promise<TestResult> {
    const selected = scope === "ids" ? [...new Set(ids.split("\n").map((id) => id.trim()))].filter(Boolean) : undefined;
    if (selected?.length === 0) throw new Error("Enter the IDs of the documents to test, one per line.");
    const ChangeVector = scope === "start" ? (startPoint(draft) ?? position) : undefined;
    const body = { Query: query, Deletes: draft.Deletes, OrderBy: draft.OrderBy.trim(), Ids: selected, ChangeVector };
    const response = await send("POST", subscriptionsPath("try"), {
      query: { pageSize: Math.max(SAMPLE_SIZE, selected?.length ?? 0) },
      body,
      signal,
    });
    const raw = rawProperties(await response.text());
    const results = rawElements(raw.get("Results")!).map(parseResult);
    const returnedIds = new Set(results.map((r) => r.id.toLowerCase()));
    return {
      query,
      results,
      skipped: selected?.filter((id) => !returnedIds.has(id.toLowerCase())) ?? [],
      includes: Object.keys(JSON.parse(raw.get("Includes") ?? "null") ?? {}),
      scanned: Number(raw.get("Scanned")),
      complete: raw.get("Complete") === "true",
    };
  }

  export async function run() {
    const query = draft.Query;
    controller?.abort();
    controller = new AbortController();
    try {
      if (!query.trim()) throw new Error("Write a query first, such as: from Orders");
      result = await runTest(query, controller.signal);
      failure = null;
      onResult(
        query,
        result.results.flatMap((r) => r.error ?? []),
      );
    } catch (e) {
      if (isAborted(e)) return;
      [result, failure] = [null, e];
      onResult(query, [errorMessage(e)]);
    }
    controller = null;
  }

  function summary({ results, scanned }: TestResult): string {
    const failed = results.filter((r) => r.error !== undefined).length;
    return `${formatCount(results.length - failed)} of ${pluralize(scanned, "document")} would be sent${failed ? `, ${formatCount(failed)} failed` : ""}.`;
  }
</script>

<Card title="Test">
  {#snippet tools()}
    <select class="input" aria-label="Documents to test" bind:value={scope}>
      <option value="first">First {SAMPLE_SIZE} matches</option>
      <option value="start">{SAMPLE_SIZE} matches after the start point</option>
      <option value="ids">Chosen IDs</option>
    </select>
    <button class="button" title={formatShortcut("mod+Enter")} aria-busy={controller !== null} onclick={run}>
      <FlaskConical size={14} /> Test
    </button>
  {/snippet}
  {#if scope === "ids"}
    <textarea class="input mono" rows="3" aria-label="Document IDs" placeholder="Document IDs, one per line" bind:value={ids}></textarea>
  {/if}
  <p role="status">
    {#if controller}<span class="muted">Testing…</span>
    {:else if result}
      <b>{summary(result)}</b>
      <span class="muted">
        {result.complete ? "" : "There are more."}
        {result.query === draft.Query ? "Nothing was saved." : "The query has changed since."}
      </span>
    {:else if !failure}
      <span class="muted">
        See what workers would get, without saving or sending anything. Press {formatShortcut("mod+Enter")} in the query.
      </span>
    {/if}
  </p>
  {#if failure}<div class="failure"><ErrorMessage error={failure} /></div>{/if}
  {#if result}
    {const first = $derived(result.results.findIndex((r) => r.error === undefined))}
    <ul>
      {#each result.results as r, i (r)}
        <li>
          {#if r.error !== undefined}
            <a href={link("document", { id: r.id })}>{r.id}</a> <span class="tag error">Failed</span>
            <pre class="error">{r.error}</pre>
          {:else}
            <details open={i === first}>
              <summary>
                {r.id}
                {#if r.deleted}<span class="tag">Deleted</span>{/if}
              </summary>
              <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
              <pre class="json" tabindex="0">{formatJson(r.json)}</pre>
            </details>
          {/if}
        </li>
      {/each}
      {#each result.skipped as id (id)}<li>
          {id} <span class="muted small">doesn't match, or {result.complete ? "doesn't exist" : "wasn't tested"}</span>
        </li>{/each}
      {#if result.includes.length}<li><span class="muted">Included:</span> {result.includes.join(", ")}</li>{/if}
    </ul>
  {/if}
</Card>

<style>
  textarea {
    display: block;
    width: 100%;
    margin: 6px 0;
    resize: vertical;
  }
  .failure :global(.error-message) {
    margin: 6px 0 0;
  }
  ul {
    margin: 6px 0 0;
    padding: 0;
    list-style: none;
    overflow-wrap: anywhere;
  }
  li {
    padding: 5px 0;
    border-top: 1px solid var(--border);
  }
  summary {
    cursor: pointer;
  }
  .json {
    max-height: 260px;
    margin-top: 4px;
    padding: 8px 10px;
    overflow: auto;
    border-radius: var(--radius);
    background: var(--page-bg);
  }
</style>
