<!-- A value in a table cell. The ID of another document becomes a link, also inside an array. -->
<script lang="ts">
  import { abbreviate, rawElements, displayValue } from "../../lib/json";
  import { link } from "../../lib/router.svelte";
  import type { References } from "./references.svelte";

  let {
    value,
    rowId,
    references,
    active,
  }: {
    value: string | undefined; // raw JSON
    rowId: string; // the document ID of the row
    references: References;
    active: boolean; // the row has the keyboard cursor; only then can Tab reach its links
  } = $props();

  const ITEMS_MAX = 8; // more array items don't fit in a cell

  const isStringArray = $derived(value?.startsWith('["') ?? false);
  // The raw JSON values that may be IDs: the items of an array that starts with a string, or the
  // value itself if it is a string.
  const items = $derived(isStringArray ? rawElements(value!) : value?.[0] === '"' ? [value] : []);
  const visibleItems = $derived(items.slice(0, ITEMS_MAX).map((json) => ({ json, id: json[0] === '"' ? displayValue(json) : "" })));
  const isLink = (id: string) => id.toLowerCase() !== rowId.toLowerCase() && references.has(id);

  $effect(() => visibleItems.forEach(({ id }) => references.lookUp(id)));
</script>

{#snippet item(json: string, id: string)}
  {#if isLink(id)}<a href={link("document", { id })} tabindex={active ? 0 : -1}>{id}</a>{:else}{json}{/if}
{/snippet}

{#if !visibleItems.some(({ id }) => isLink(id))}
  <span class={{ muted: value === "null" }}>{abbreviate(value)}</span>
{:else if isStringArray}
  [{#each visibleItems as { json, id }, i (i)}{i > 0 ? ", " : ""}{@render item(json, id)}{/each}{items.length > ITEMS_MAX ? ", …" : ""}]
{:else}
  {@render item(value!, visibleItems[0]!.id)}
{/if}
