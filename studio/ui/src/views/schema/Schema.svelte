<!--
  The schema view: the collections on the left, and the fields of the selected one on the right.
-->
<script lang="ts">
  import { place } from "../../lib/router.svelte";
  import { current } from "../../lib/state.svelte";
  import Collections, { collectionNames } from "../documents/Collections.svelte";
  import Empty from "../documents/Empty.svelte";
  import Fields from "./Fields.svelte";

  const collection = $derived(place.query.collection ?? collectionNames()[0] ?? "");
</script>

{#if collection}
  <Collections view="schema" chosen={collection}>
    {#key collection}<Fields {collection} />{/key}
  </Collections>
{:else if current.stats}
  <Empty />
{/if}
