<!--
  An RQL editor with error markers, and an optional editor for the query parameters next to it.
-->
<script lang="ts">
  import { completeQuery } from "../editor/rql-complete";
  import type { ApiError } from "../lib/api";
  import Editor, { type ErrorMarker } from "./Editor.svelte";

  let {
    text = $bindable(),
    parameters = $bindable(),
    showParameters,
    label,
    hint,
    lastError,
    submit,
  }: {
    text: string;
    parameters: string; // JSON text
    showParameters: boolean; // whether the editor for parameters is visible
    label: string;
    hint: string;
    // the server's last error, and the text that caused it
    lastError?: { text: string; error: ApiError | null };
    submit: () => void; // called on Ctrl+Enter
  } = $props();

  // The error is marked only until the user edits the text. The marker shows the first line of the
  // server's message, without the position at its start.
  const markers = $derived.by((): ErrorMarker[] => {
    const error = lastError?.error;
    if (!error?.line || lastError!.text !== text) return [];
    return [{ line: error.line, column: error.column!, message: error.message.replace(/^.*?line \d+, column \d+: /, "").split("\n")[0]! }];
  });
</script>

<div class={["query-input", { "with-parameters": showParameters }]}>
  <Editor {label} language="rql" bind:value={text} {markers} complete={completeQuery} {submit} {hint} />
  {#if showParameters}
    <Editor label="Parameters as JSON" language="json" bind:value={parameters} {submit} hint={'{ "name": "value" } for $name'} />
  {/if}
</div>

<style>
  .query-input {
    display: grid;
    flex: none;
    height: 190px;
    min-height: 80px;
    max-height: 70vh;
    overflow: hidden;
    border-bottom: 1px solid var(--border);
    resize: vertical;
  }
  .query-input.with-parameters {
    grid-template-columns: minmax(0, 2fr) minmax(0, 1fr);
    gap: 1px;
    background: var(--border);
  }
</style>
