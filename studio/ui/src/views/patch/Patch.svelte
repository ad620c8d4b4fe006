<!--
  Changes many documents with a script. The user tests it on one document, then runs it on all
  documents that match the query.
-->
<script lang="ts">
  import FlaskConical from "@lucide/svelte/icons/flask-conical";
  import Play from "@lucide/svelte/icons/play";

  import QueryInput from "../../components/QueryInput.svelte";
  import QueryHistory, { recordRecent, recentQueries } from "../../components/QueryHistory.svelte";
  import OperationStatus from "../../components/OperationStatus.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { ApiError, isAborted } from "../../lib/api";
  import { operations } from "../../lib/notifications.svelte";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { applyHint, type Hint } from "../query/hints";
  import Hints from "../query/Hints.svelte";
  import { testPatch, type PatchTest } from "./patch";
  import RunPatchDialog from "./RunPatchDialog.svelte";
  import PatchTestResult from "./PatchTestResult.svelte";

  const EXAMPLE = "from Orders\nupdate {\n  this.Checked = true;\n}";

  // A query that comes from the query view has no update clause yet.
  const withUpdateClause = (query: string) => (/\bupdate\s*\{/i.test(query) ? query : `${query.trimEnd()}\nupdate {\n  \n}`);

  let text = $state(
    currentRoute.query.q ? withUpdateClause(currentRoute.query.q) : (recentQueries("patches", currentRoute.database)[0]?.text ?? EXAMPLE),
  );
  let parameters = $state(currentRoute.query.p ?? ""); // JSON text
  // The document to test on; empty for the first match.
  let id = $state(currentRoute.query.id ?? "");
  let showParameters = $state(currentRoute.query.p !== undefined); // the editor for parameters is visible
  let showHistory = $state(false); // the dialog with saved and recent patches is open

  let busy = $state(false);
  // The error of the last test, and the patch text that caused it.
  let failure = $state.raw<{ text: string; error: unknown } | null>(null);
  let testResult = $state.raw<PatchTest | null>(null);
  // While the dialog that confirms the run is open, the result of the test that preceded it.
  let confirming = $state.raw<PatchTest | null>(null);
  let controller: AbortController | undefined;

  // startedOperation is the patch operation whose ID is in the URL, whether or not it has ended.
  const startedOperation = $derived(
    operations.list.find((o) => o.database === currentRoute.database && String(o.Id) === currentRoute.query.operation),
  );

  // runTest tests the patch on one document, or on the first match if documentId is empty. It
  // returns null if the test failed or was aborted. The test also precedes every run on all
  // documents, because a script that fails here would fail partway through that run.
  async function runTest(documentId: string): Promise<PatchTest | null> {
    controller?.abort();
    const { signal } = (controller = new AbortController());
    busy = true;
    failure = null;
    setQuery({ q: text, p: parameters, id });
    const testedText = text;
    try {
      return await testPatch(currentRoute.database, testedText, parameters, documentId, signal);
    } catch (e) {
      if (isAborted(e)) return null;
      // An error that is not a server response usually means that the parameters are invalid JSON.
      if (!(e instanceof ApiError)) showParameters = true;
      failure = { text: testedText, error: e };
      testResult = null;
      return null;
    } finally {
      if (!signal.aborted) busy = false;
    }
  }
  $effect(() => () => controller?.abort());

  async function test() {
    const result = await runTest(id.trim());
    if (result) testResult = result;
  }

  // fix returns the click handler that applies the suggestion of a hint and tests again, or
  // undefined if the suggestion cannot be applied.
  function fix(hint: Hint) {
    const fixed = applyHint(text, hint);
    return fixed === undefined ? undefined : () => ((text = fixed), test());
  }

  // useQuery replaces the patch with one that a hint proposes, and tests it.
  function useQuery(query: string) {
    text = query;
    confirming = null;
    void test();
  }

  // confirmRun tests the patch, and then asks the user to confirm the run on all documents. If no
  // document matches, it shows the test result instead.
  async function confirmRun() {
    const result = await runTest("");
    if (result?.total === 0) testResult = result;
    else confirming = result;
  }
</script>

<div class="view">
  <div class="toolbar">
    <button class="button primary" disabled={busy || !text.trim()} onclick={test}><FlaskConical size={14} /> Test</button>
    <input
      class="input"
      aria-label="Document to test on"
      placeholder="Document ID (default: first match)"
      bind:value={id}
      onkeydown={(event) => event.key === "Enter" && test()}
    />
    <button class="button" disabled={busy || !text.trim()} onclick={confirmRun}><Play size={13} /> Run on all…</button>
    <button class="button" aria-expanded={showParameters} onclick={() => (showParameters = !showParameters)}>Parameters</button>
    <button class="button" onclick={() => (showHistory = true)}>Saved and recent</button>
  </div>
  <QueryInput
    label="Patch"
    bind:text
    bind:parameters
    {showParameters}
    lastError={failure?.error instanceof ApiError ? { text: failure.text, error: failure.error } : undefined}
    submit={test}
    hint={"from Orders where Freight > 100 update { this.Heavy = true; }  // Ctrl+Enter to test"}
  />
  {#if failure}<ErrorMessage error={failure.error} />{/if}
  <Hints hints={testResult?.hints ?? []} {fix} useQuery={testResult?.text === text ? useQuery : undefined} />
  {#if startedOperation}<div class="running"><OperationStatus operation={startedOperation} /></div>{/if}
  {#if testResult}
    <PatchTestResult result={testResult} />
  {:else if !failure && !startedOperation}
    <p class="hint muted">Test previews the patch on one document without saving anything.</p>
  {/if}
</div>

{#if confirming}
  <RunPatchDialog
    testResult={confirming}
    {text}
    {parameters}
    {useQuery}
    close={() => (confirming = null)}
    onStart={(operation) => {
      recordRecent("patches", currentRoute.database, text, parameters);
      testResult = null;
      setQuery({ operation });
    }}
  />
{/if}
{#if showHistory}
  <QueryHistory
    kind="patches"
    {text}
    {parameters}
    close={() => (showHistory = false)}
    onSelect={(patch) => {
      ({ text, parameters } = patch);
      showHistory = false;
    }}
  />
{/if}

<style>
  .input {
    width: 270px;
  }
  .running {
    padding: 12px 16px;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
  }
  .hint {
    padding: 16px;
  }
</style>
