<!--
  The result area of a dry run. It shows a placeholder before the first run, and a note if the
  script has changed since the run.
-->
<script lang="ts" generics="T">
  import type { Snippet } from "svelte";

  import { messageOf } from "../../lib/api";
  import type { Trial } from "./trial.svelte";

  let { trial, of, before, summary, shown }: { trial: Trial<T>; of: string; before: string; summary: Snippet<[T]>; shown: Snippet<[T]> } =
    $props();
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
<div class="body" tabindex="0" role="group" aria-label="Results" aria-busy={trial.busy}>
  <p role="status">
    {#if trial.busy}<span class="soft">Running…</span>
    {:else if trial.result}
      {@render summary(trial.result)}
      {#if trial.of !== of}<span class="tag warn">Changed since this run</span>{/if}
    {:else if !trial.failure}<span class="soft">{before}</span>{/if}
  </p>
  {#if trial.failure}<pre class="bad" role="alert">{messageOf(trial.failure)}</pre>{/if}
  {#if trial.result}{@render shown(trial.result)}{/if}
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
