<!--
  The editor for an analyzer's code, with a live preview of the terms that it produces from a sample
  text.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Editor from "../../components/Editor.svelte";
  import { ApiError, isAborted, errorMessage, databasePath, post, put } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { navigate, guardUnsaved, link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { isJsonDefinition, mayChange, analyzersPath, sameName, type Analyzer } from "./analyzers";
  import DeleteAnalyzer from "./DeleteAnalyzer.svelte";

  // analyzer is undefined for a new analyzer. `all` holds every analyzer that the database can use.
  let props: { analyzer: Analyzer | undefined; all: Analyzer[] } = $props();

  // The props are read only once, because the parent recreates this component for another analyzer.
  const { analyzer, all } = untrack(() => ({ ...props }));
  const database = currentRoute.database;
  const DEBOUNCE_MS = 250; // delay after a keystroke before the server is queried
  const DEFAULT_CODE = `{\n  "Tokenizer": "Standard",\n  "Filters": ["LowerCase", "Stop", "AsciiFolding", "PorterStem"]\n}`;

  let name = $state(analyzer?.Name ?? "");
  let code = $state(analyzer?.Code ?? DEFAULT_CODE);
  let savedCode = $state(analyzer?.Code ?? DEFAULT_CODE);
  let serverWide = $state(analyzer?.ServerWide ?? false);
  let sampleText = $state("The waiters were serving Crème Brûlée at 2 cafés");
  // result holds the terms that the server has produced from sampleText with the current code.
  let result = $state.raw<{ Terms: string[]; Truncated: boolean } | null>(null);
  let validationError = $state.raw<unknown>(null); // an error in the code or the sample text
  let saveError = $state(""); // the error of the last save
  let busy = $state(false);
  let deleting = $state(false); // the dialog that confirms the deletion is open

  const editable = $derived(analyzer ? mayChange(analyzer) : may("admin"));
  const changed = $derived(code !== savedCode || (!analyzer && name !== ""));
  // duplicate is an existing analyzer whose name a new analyzer may not take, so that nothing is
  // overwritten by accident. There is one exception: a new analyzer of this database may have the
  // name of a server-wide one, which it then shadows.
  const duplicate = $derived(analyzer ? undefined : all.find((a) => sameName(a.Name, name.trim()) && (serverWide || !a.ServerWide)));
  const markers = $derived(
    validationError instanceof ApiError && validationError.line
      ? [{ line: validationError.line, column: validationError.column!, message: validationError.message }]
      : [],
  );

  guardUnsaved(() => editable && changed);

  // Test the code on the server whenever the input changes. The first test runs without a delay.
  $effect(() => {
    const body = { Name: name.trim(), Code: code, Text: sampleText };
    const controller = new AbortController();
    saveError = "";
    const timer = setTimeout(
      () =>
        post(databasePath(database, "analyzers/test"), { body, signal: controller.signal }).then(
          (payload) => ([result, validationError] = [payload, null]),
          (e) => isAborted(e) || ([result, validationError] = [null, e]),
        ),
      untrack(() => (result || validationError ? DEBOUNCE_MS : 0)),
    );
    return () => (clearTimeout(timer), controller.abort());
  });

  // Strip the analyzer's name from the message, because the view already shows it.
  const errorText = (e: unknown) => errorMessage(e).replace(/^invalid analyzer ".*?": (.)/, (_, first) => first.toUpperCase());

  async function save() {
    if (busy || !editable || !changed || duplicate || !name.trim()) return;
    const request = { Name: name.trim(), Code: code };
    busy = true;
    try {
      await put(analyzersPath(database, serverWide), { body: { Analyzers: [request] } });
      savedCode = request.Code;
      notifySuccess(
        `Analyzer ${request.Name} saved.${analyzer?.indexes.length ? ` Rebuilding ${pluralize(analyzer.indexes.length, "index", "indexes")}.` : ""}`,
      );
      if (!analyzer) navigateUnguarded(link("analyzer", { name: request.Name }));
    } catch (e) {
      saveError = errorText(e);
    }
    busy = false;
  }

  function navigateUnguarded(to: string) {
    guardUnsaved(undefined);
    navigate(to);
  }
</script>

<form class="view" onsubmit={(event) => (event.preventDefault(), save())}>
  <div class="toolbar">
    <span class="breadcrumb">
      <a href={link("analyzers")}>Analyzers</a> <span class="muted">/</span> <b>{analyzer?.Name ?? "New analyzer"}</b>
    </span>
    {#if analyzer?.ServerWide}<span class="tag">All databases</span>{/if}
    {#if editable}
      {#if changed}<span class="tag warning">Unsaved</span>{/if}
      <span class="ml-auto"></span>
      {#if analyzer}<button type="button" class="button danger" onclick={() => (deleting = true)}>Delete</button>{/if}
      <button class="button primary" disabled={!changed || busy || !!duplicate}>Save</button>
    {:else}
      <span class="muted">
        You can test changes. Saving them requires {serverWide ? "operator access" : `admin access to ${database}`}.
      </span>
    {/if}
  </div>
  <div class="body">
    {#if saveError}<p class="error form-error" role="alert">Not saved. {saveError}</p>{/if}
    <div class="cards">
      <section class="card">
        {#if !analyzer && editable}
          <label class="field">
            <span>Name</span>
            <input class="input" required pattern=".*\S.*" aria-invalid={!!duplicate} bind:value={name} />
          </label>
          {#if duplicate}
            <p class="error" role="alert">
              {duplicate.Name} already exists. Choose another name, or <a href={link("analyzer", { name: duplicate.Name })}>open it</a>.
            </p>
          {/if}
          {#if may("operator")}<label class="checkbox-label">
              <input type="checkbox" bind:checked={serverWide} /> Define it for all databases
            </label>{/if}
        {/if}
        <h2>Code</h2>
        <div class="code">
          <Editor label="Code" language={isJsonDefinition(code) ? "json" : "csharp"} {markers} submit={save} bind:value={code} />
        </div>
        {#if validationError}<pre class="error" role="alert">{errorText(validationError)}</pre>{/if}
        <p class="muted small">
          Tokenizers: <code>Standard</code>, <code>Letter</code>, <code>Whitespace</code>, <code>Keyword</code>. Filters, applied in order:
          <code>LowerCase</code>, <code>AsciiFolding</code>, <code>PorterStem</code>, <code>Reverse</code>, <code>Stop</code>,
          <code>{`{"Stop": ["der", "die"]}`}</code>, <code>{`{"Length": [2, 50]}`}</code>, <code>{`{"NGram": [2, 6]}`}</code>,
          <code>{`{"EdgeNGram": [2, 10]}`}</code>. You can also paste a C# class for Lucene.Net.
        </p>
        {#if analyzer?.indexes.length}
          <p>Saving rebuilds the indexes that use it: {analyzer.indexes.join(", ")}.</p>
        {:else}
          <p class="muted small">To use it in an index, set a field's Indexing to Search and enter this analyzer's name.</p>
        {/if}
      </section>
      <section class="card">
        <h2>Test</h2>
        <textarea class="input" rows="4" aria-label="Text to analyze" bind:value={sampleText}></textarea>
        {#if result}
          <h3 role="status">
            {result.Truncated ? `First ${formatCount(result.Terms.length)} terms` : pluralize(result.Terms.length, "term")}
          </h3>
          <ul aria-label="Terms">
            {#each result.Terms as term, i (i)}<li class="mono">{term}</li>{/each}
          </ul>
        {/if}
      </section>
    </div>
  </div>
</form>

{#if deleting}<DeleteAnalyzer
    analyzer={analyzer!}
    onDeleted={() => navigateUnguarded(link("analyzers"))}
    close={() => (deleting = false)}
  />{/if}

<style>
  .breadcrumb,
  p {
    overflow-wrap: anywhere;
  }
  .form-error {
    margin-bottom: 12px;
  }
  .card {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 8px;
  }
  .card h2 {
    margin: 0;
  }
  .code {
    height: 200px;
    min-height: 60px;
    overflow: hidden;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    resize: vertical;
  }
  textarea {
    resize: vertical;
  }
  ul {
    display: flex;
    flex-wrap: wrap;
    gap: 6px;
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    padding: 2px 8px;
    border-radius: 4px;
    background: var(--selected-bg);
    overflow-wrap: anywhere;
    white-space: pre-wrap;
  }
</style>
