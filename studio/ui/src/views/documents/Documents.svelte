<!--
  The documents view: the collections on the left, and the table of one collection or of all
  documents on the right.
-->
<script lang="ts">
  import { place } from "../../lib/router.svelte";
  import Collections from "./Collections.svelte";
  import Table from "./Table.svelte";

  const collection = $derived(place.query.collection ?? "");
</script>

<Collections view="documents" chosen={collection}>
  {#key collection}<Table {collection} />{/key}
</Collections>
