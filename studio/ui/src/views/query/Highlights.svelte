<!--
  Shows the text fragments in which search terms matched. Their markup is parsed, and never inserted
  as HTML.
-->
<script lang="ts">
  import { link } from "../../lib/router.svelte";

  // highlightings holds the fragments by field name, and then by document ID.
  let { highlightings }: { highlightings: Record<string, Record<string, string[]>> } = $props();

  // By default, the server wraps each match in a <b> element.
  const HIGHLIGHT = /<b[^>]*>([\s\S]*?)<\/b>/g;

  // splitFragment splits a fragment at its highlights. The pieces at odd indexes are the matches.
  const splitFragment = (fragment: string) => fragment.split(HIGHLIGHT);
  const rows = $derived(
    Object.entries(highlightings).flatMap(([field, fragmentsById]) =>
      Object.entries(fragmentsById).map(([id, texts]) => ({ field, id, texts })),
    ),
  );
</script>

<table class="data-table">
  <thead><tr><th>Document</th><th>Field</th><th>Matches</th></tr></thead>
  <tbody>
    {#each rows as row (row.field + "\n" + row.id)}
      <tr>
        <td><a href={link("document", { id: row.id })}>{row.id}</a></td>
        <td>{row.field}</td>
        <td>
          {#each row.texts as text, t (t)}
            <p>
              {#each splitFragment(text) as piece, i (i)}{#if i % 2}<mark>{piece}</mark>{:else}{piece}{/if}{/each}
            </p>
          {/each}
        </td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  mark {
    background: var(--warning-bg);
    color: var(--warning);
    font-weight: 600;
  }
</style>
