<!-- Names in a query that the database doesn't have, each with a button for the nearest one that it has. -->
<script lang="ts">
  import type { Hint } from "./hints";

  // fix returns what takes the suggestion of a hint; nothing if that can't be done.
  let { hints, fix }: { hints: Hint[]; fix: (hint: Hint) => (() => void) | undefined } = $props();
</script>

<div role="status">
  {#each hints as hint, i (i)}
    {@const take = hint.Suggestion ? fix(hint) : undefined}
    <p>
      <span>{hint.Message}</span>
      {#if take}<button class="button" onclick={take}>Use {hint.Suggestion}</button>{/if}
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
    background: var(--warn-back);
    overflow-wrap: anywhere;
  }
  button {
    max-width: 100%;
    overflow: hidden;
  }
</style>
