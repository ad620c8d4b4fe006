<!--
  The result area of a dry run, which runs a script without sending or storing anything. It shows a
  placeholder before the first run, and a note if the input, such as the script, has changed since
  the run.
-->
<script lang="ts" generics="T">
  import type { Snippet } from "svelte";

  import { errorMessage } from "../../lib/api";
  import type { TestRun } from "./test-run.svelte";

  // inputKey identifies the input as it is now, whereas testRun.inputKey identifies the input of
  // the last run. summary renders the status line of a result, and details everything below it.
  let {
    testRun,
    inputKey,
    placeholder,
    summary,
    details,
  }: { testRun: TestRun<T>; inputKey: string; placeholder: string; summary: Snippet<[T]>; details: Snippet<[T]> } = $props();
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
<div class="body" tabindex="0" role="group" aria-label="Results" aria-busy={testRun.busy}>
  <p role="status">
    {#if testRun.busy}<span class="muted">Running…</span>
    {:else if testRun.result}
      {@render summary(testRun.result)}
      {#if testRun.inputKey !== inputKey}<span class="tag warning">Changed since this run</span>{/if}
    {:else if !testRun.failure}<span class="muted">{placeholder}</span>{/if}
  </p>
  {#if testRun.failure}<pre class="error" role="alert">{errorMessage(testRun.failure)}</pre>{/if}
  {#if testRun.result}{@render details(testRun.result)}{/if}
</div>

<style>
  .body {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    align-content: start;
    gap: 8px;
    padding-top: 12px;
    outline-offset: -2px;
  }
</style>
