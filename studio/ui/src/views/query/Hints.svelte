<!--
  Lists the hints for a query. A hint reports that the query names a nonexistent collection or
  field. If a similar name exists, a button puts it into the query.
-->
<script lang="ts">
  import type { Hint } from "./hints";

  // fix returns a function that applies the suggestion of a hint, or undefined if it cannot be
  // applied.
  let { hints, fix }: { hints: Hint[]; fix: (hint: Hint) => (() => void) | undefined } = $props();
</script>

<div role="status">
  {#each hints as hint, i (i)}
    {@const applyFix = hint.Suggestion ? fix(hint) : undefined}
    <p>
      <span>{hint.Message}</span>
      {#if applyFix}<button class="button" onclick={applyFix}>Use {hint.Suggestion}</button>{/if}
    </p>
  {/each}
</div>

<style>
  p {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 4px 12px;
    padding: 6px 16px;
    background: var(--warning-bg);
    overflow-wrap: anywhere;
  }
  button {
    max-width: 100%;
    overflow: hidden;
  }
</style>
