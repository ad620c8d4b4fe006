<!--
  Changes many documents with a script. The user tests it on one document, then runs it on all
  documents that match the query.
-->
<script lang="ts">
  import FlaskConical from "@lucide/svelte/icons/flask-conical";
  import Play from "@lucide/svelte/icons/play";

  import Ask from "../../components/Ask.svelte";
  import History, { ran, recentOf } from "../../components/History.svelte";
  import Operation from "../../components/Operation.svelte";
  import Problem from "../../components/Problem.svelte";
  import { ApiError, isAborted } from "../../lib/api";
  import { operations } from "../../lib/notices.svelte";
  import { place, setQuery } from "../../lib/router.svelte";
  import { corrected, type Hint } from "../query/hints";
  import Hints from "../query/Hints.svelte";
  import { trial, type Trial } from "./patch";
  import Run from "./Run.svelte";
  import Tried from "./Tried.svelte";

  const EXAMPLE = "from Orders\nupdate {\n  this.Checked = true;\n}";

  // A query that comes from the query view has no update clause yet.
  const complete = (query: string) => (/\bupdate\s*\{/i.test(query) ? query : `${query.trimEnd()}\nupdate {\n  \n}`);

  let text = $state(place.query.q ? complete(place.query.q) : (recentOf("patches", place.database)[0]?.text ?? EXAMPLE));
  let parameters = $state(place.query.p ?? ""); // JSON text
  let id = $state(place.query.id ?? "");
  let asking = $state(place.query.p !== undefined); // the editor for parameters is visible
  let looking = $state(false); // the dialog with saved and recent patches is open

  let busy = $state(false);
  let failure = $state.raw<{ text: string; error: unknown } | null>(null);
  let tried = $state.raw<Trial | null>(null);
  let confirming = $state.raw<Trial | null>(null);
  let stop: AbortController | undefined;

  const running = $derived(operations.list.find((o) => o.database === place.database && String(o.Id) === place.query.operation));

  // runTest tests the patch on one document. It also runs before patching all documents, because a
  // script that fails here would fail partway through.
  async function attempt(on: string): Promise<Trial | null> {
    stop?.abort();
    const { signal } = (stop = new AbortController());
    busy = true;
    failure = null;
    setQuery({ q: text, p: parameters, id });
    const now = text;
    try {
      return await trial(place.database, now, parameters, on, signal);
    } catch (e) {
      if (isAborted(e)) return null;
      if (!(e instanceof ApiError)) asking = true;
      failure = { text: now, error: e };
      tried = null;
      return null;
    } finally {
      if (!signal.aborted) busy = false;
    }
  }
  $effect(() => () => stop?.abort());

  async function test() {
    const result = await attempt(id.trim());
    if (result) tried = result;
  }

  function fix(hint: Hint) {
    const better = corrected(text, hint);
    return better === undefined ? undefined : () => ((text = better), test());
  }

  async function ask() {
    const result = await attempt("");
    if (result?.total === 0) tried = result;
    else confirming = result;
  }
</script>

<div class="view">
  <div class="bar">
    <button class="button main" disabled={busy || !text.trim()} onclick={test}><FlaskConical size={14} /> Test</button>
    <input
      class="input"
      aria-label="Document to test on"
      placeholder="Document ID (default: first match)"
      bind:value={id}
      onkeydown={(event) => event.key === "Enter" && test()}
    />
    <button class="button" disabled={busy || !text.trim()} onclick={ask}><Play size={13} /> Run on all…</button>
    <button class="button" aria-expanded={asking} onclick={() => (asking = !asking)}>Parameters</button>
    <button class="button" onclick={() => (looking = true)}>Saved and recent</button>
  </div>
  <Ask
    label="Patch"
    bind:text
    bind:parameters
    {asking}
    failed={failure?.error instanceof ApiError ? { text: failure.text, error: failure.error } : undefined}
    submit={test}
    hint={"from Orders where Freight > 100 update { this.Heavy = true; }  // Ctrl+Enter to test"}
  />
  {#if failure}<Problem error={failure.error} />{/if}
  <Hints hints={tried?.hints ?? []} {fix} />
  {#if running}<div class="running"><Operation operation={running} /></div>{/if}
  {#if tried}
    <Tried {tried} />
  {:else if !failure && !running}
    <p class="hint soft">Test previews the patch on one document without saving anything.</p>
  {/if}
</div>

{#if confirming}
  <Run
    found={confirming}
    {text}
    {parameters}
    close={() => (confirming = null)}
    begun={(operation) => {
      ran("patches", place.database, text, parameters);
      tried = null;
      setQuery({ operation });
    }}
  />
{/if}
{#if looking}
  <History
    kind="patches"
    {text}
    {parameters}
    close={() => (looking = false)}
    take={(patch) => {
      ({ text, parameters } = patch);
      looking = false;
    }}
  />
{/if}

<style>
  .input {
    width: 270px;
  }
  .running {
    padding: 12px 16px;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .hint {
    padding: 16px;
  }
</style>
