<!-- A value in a cell. The ID of another document is a link, also as an item of an array. -->
<script lang="ts">
  import { brief, elements, plain } from "../../lib/json";
  import { link } from "../../lib/router.svelte";
  import type { References } from "./references.svelte";

  let {
    value,
    own,
    references,
    active,
  }: {
    value: string | undefined; // as it is written
    own: string; // the ID of its row
    references: References;
    active: boolean; // Tab reaches the links of the row that the keys are at
  } = $props();

  const ITEMS = 8; // of an array: more don't fit into a cell

  const isArray = $derived(value?.startsWith('["') ?? false);
  const items = $derived(isArray ? elements(value!) : value?.[0] === '"' ? [value] : []);
  const shown = $derived(items.slice(0, ITEMS).map((json) => ({ json, id: json[0] === '"' ? plain(json) : "" })));
  const isLink = (id: string) => id.toLowerCase() !== own.toLowerCase() && references.has(id);

  $effect(() => shown.forEach(({ id }) => references.want(id)));
</script>

{#snippet item(json: string, id: string)}
  {#if isLink(id)}<a href={link("document", { id })} tabindex={active ? 0 : -1}>{id}</a>{:else}{json}{/if}
{/snippet}

{#if !shown.some(({ id }) => isLink(id))}
  <span class:soft={value === "null"}>{brief(value)}</span>
{:else if isArray}
  [{#each shown as { json, id }, i (i)}{i > 0 ? ", " : ""}{@render item(json, id)}{/each}{items.length > ITEMS ? ", …" : ""}]
{:else}
  {@render item(value!, shown[0]!.id)}
{/if}
