<!--
  The schema view: the collections on the left, and the fields of the selected one on the right.
-->
<script lang="ts">
  import { currentRoute } from "../../lib/router.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import Collections, { collectionNames } from "../documents/Collections.svelte";
  import EmptyDatabase from "../documents/EmptyDatabase.svelte";
  import SchemaFields from "./SchemaFields.svelte";

  const collection = $derived(currentRoute.query.collection ?? collectionNames()[0] ?? "");
</script>

{#if collection}
  <Collections view="schema" selected={collection}>
    {#key collection}<SchemaFields {collection} />{/key}
  </Collections>
{:else if currentDatabase.stats}
  <EmptyDatabase />
{/if}
