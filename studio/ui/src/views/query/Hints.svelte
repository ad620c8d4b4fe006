<!--
  Lists the hints for a query, which report probable mistakes. Buttons apply a suggested name or a
  proposed query.
-->
<script lang="ts">
  import type { Hint } from "./hints";

  let {
    hints,
    warnings = [],
    fix,
    useQuery,
  }: {
    hints: Hint[];
    warnings?: string[]; // further messages, which have nothing to apply
    // fix returns a function that applies the suggestion of a hint, or undefined if it cannot be
    // applied.
    fix?: (hint: Hint) => (() => void) | undefined;
    useQuery?: (query: string) => void; // applies a proposed query
  } = $props();
</script>

<div role="status">
  {#each warnings as warning, i (i)}<p>{warning}</p>{/each}
  {#each hints as hint, i (i)}
    {const applyFix = $derived(hint.Suggestion ? fix?.(hint) : undefined)}
    <p>
      <span>{hint.Message}</span>
      {#if applyFix}<button type="button" class="button" onclick={applyFix}>Use {hint.Suggestion}</button>{/if}
      <!-- Neighbors that propose the same query show it once, after the last of them. -->
      {#if hint.Query && hint.Query !== hints[i + 1]?.Query}
        <span class="proposal">
          <code>{hint.Query}</code>
          {#if useQuery}<button type="button" class="button" onclick={() => useQuery(hint.Query!)}>Use this query</button>{/if}
        </span>
      {/if}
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
  .proposal {
    display: flex;
    flex-basis: 100%;
    flex-wrap: wrap;
    align-items: center;
    gap: 4px 12px;
  }
  code {
    white-space: pre-wrap;
  }
  button {
    max-width: 100%;
    overflow: hidden;
  }
</style>
