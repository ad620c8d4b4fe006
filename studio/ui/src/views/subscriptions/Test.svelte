<!-- Tests an unsaved subscription query, and shows what workers would receive. -->
<script lang="ts">
  import FlaskConical from "@lucide/svelte/icons/flask-conical";

  import Problem from "../../components/Problem.svelte";
  import { isAborted, messageOf, send } from "../../lib/api";
  import { count, many } from "../../lib/format";
  import { elements, format, members } from "../../lib/json";
  import { readable } from "../../lib/keys";
  import { link } from "../../lib/router.svelte";
  import Card from "./Card.svelte";
  import { startOf, type Draft } from "./draft";
  import { route } from "./subscriptions";

  let {
    draft,
    position,
    told,
  }: {
    draft: Draft;
    position?: string | null; // the position of the saved subscription
    told: (query: string, errors: string[]) => void;
  } = $props();

  interface Result {
    id: string;
    json: string; // raw JSON, because JSON.parse would round long integers
    error?: string;
    deleted: boolean;
  }

  interface Answer {
    query: string;
    results: Result[];
    skipped: string[]; // the requested IDs that produced no result
    includes: string[]; // document IDs
    scanned: number;
    complete: boolean;
  }

  const SAMPLE = 10;

  let on = $state<"first" | "start" | "ids">("first");
  let ids = $state(""); // one per line, because an ID may contain spaces and commas
  let answer = $state.raw<Answer | null>(null);
  let failure = $state.raw<unknown>(null);
  let running = $state.raw<AbortController | null>(null);

  $effect(() => () => running?.abort());

  function resultOf(json: string): Result {
    const { "@metadata": metadata, Id, Exception } = JSON.parse(json);
    if (!metadata) return { id: Id, json, error: Exception, deleted: false };
    return { id: metadata["@id"], json, deleted: metadata["@deleted"] === true };
  }

  async function ask(query: string, signal: AbortSignal): Promise<Answer> {
    const chosen = on === "ids" ? [...new Set(ids.split("\n").map((id) => id.trim()))].filter(Boolean) : undefined;
    if (chosen?.length === 0) throw new Error("Enter the IDs of the documents to test, one per line.");
    const ChangeVector = on === "start" ? (startOf(draft) ?? position) : undefined;
    const body = { Query: query, Deletes: draft.Deletes, OrderBy: draft.OrderBy.trim(), Ids: chosen, ChangeVector };
    const response = await send("POST", route("try"), { query: { pageSize: Math.max(SAMPLE, chosen?.length ?? 0) }, body, signal });
    const written = members(await response.text());
    const results = elements(written.get("Results")!).map(resultOf);
    const found = new Set(results.map((r) => r.id.toLowerCase()));
    return {
      query,
      results,
      skipped: chosen?.filter((id) => !found.has(id.toLowerCase())) ?? [],
      includes: Object.keys(JSON.parse(written.get("Includes") ?? "null") ?? {}),
      scanned: Number(written.get("Scanned")),
      complete: written.get("Complete") === "true",
    };
  }

  export async function run() {
    const query = draft.Query;
    running?.abort();
    running = new AbortController();
    try {
      if (!query.trim()) throw new Error("Write a query first, such as: from Orders");
      answer = await ask(query, running.signal);
      failure = null;
      told(
        query,
        answer.results.flatMap((r) => r.error ?? []),
      );
    } catch (e) {
      if (isAborted(e)) return;
      [answer, failure] = [null, e];
      told(query, [messageOf(e)]);
    }
    running = null;
  }

  function summary({ results, scanned }: Answer): string {
    const failed = results.filter((r) => r.error !== undefined).length;
    return `${count(results.length - failed)} of ${many(scanned, "document")} would be sent${failed ? `, ${count(failed)} failed` : ""}.`;
  }
</script>

<Card title="Test">
  {#snippet tools()}
    <select class="input" aria-label="Documents to test" bind:value={on}>
      <option value="first">First {SAMPLE} matches</option>
      <option value="start">{SAMPLE} matches after the start point</option>
      <option value="ids">Chosen IDs</option>
    </select>
    <button class="button" title={readable("mod+Enter")} aria-busy={running !== null} onclick={run}><FlaskConical size={14} /> Test</button>
  {/snippet}
  {#if on === "ids"}
    <textarea class="input mono" rows="3" aria-label="Document IDs" placeholder="Document IDs, one per line" bind:value={ids}></textarea>
  {/if}
  <p role="status">
    {#if running}<span class="soft">Testing…</span>
    {:else if answer}
      <b>{summary(answer)}</b>
      <span class="soft">
        {answer.complete ? "" : "There are more."}
        {answer.query === draft.Query ? "Nothing was saved." : "The query has changed since."}
      </span>
    {:else if !failure}
      <span class="soft">See what workers would get, without saving or sending anything. Press {readable("mod+Enter")} in the query.</span>
    {/if}
  </p>
  {#if failure}<div class="failure"><Problem error={failure} /></div>{/if}
  {#if answer}
    {@const first = answer.results.findIndex((r) => r.error === undefined)}
    <ul>
      {#each answer.results as r, i (r)}
        <li>
          {#if r.error !== undefined}
            <a href={link("document", { id: r.id })}>{r.id}</a> <span class="tag bad">Failed</span>
            <pre class="bad">{r.error}</pre>
          {:else}
            <details open={i === first}>
              <summary>
                {r.id}
                {#if r.deleted}<span class="tag">Deleted</span>{/if}
              </summary>
              <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
              <pre class="json" tabindex="0">{format(r.json)}</pre>
            </details>
          {/if}
        </li>
      {/each}
      {#each answer.skipped as id (id)}<li>
          {id} <span class="soft small">doesn't match, or {answer.complete ? "doesn't exist" : "wasn't tested"}</span>
        </li>{/each}
      {#if answer.includes.length}<li><span class="soft">Included:</span> {answer.includes.join(", ")}</li>{/if}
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
  .failure :global(.problem) {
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
    border-top: 1px solid var(--line);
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
    background: var(--page);
  }
</style>
