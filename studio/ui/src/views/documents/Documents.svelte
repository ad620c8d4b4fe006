<!--
  The documents view: the collections on the left, and the table of one collection or of all
  documents on the right.
-->
<script lang="ts">
  import { currentRoute } from "../../lib/router.svelte";
  import Collections from "./Collections.svelte";
  import DocumentTable from "./DocumentTable.svelte";

  const collection = $derived(currentRoute.query.collection ?? "");
</script>

<Collections view="documents" selected={collection}>
  {#key collection}<DocumentTable {collection} />{/key}
</Collections>
