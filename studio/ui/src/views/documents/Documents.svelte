<!-- The documents of the database: collections at the left, the table of one of them, or of all, beside them. -->
<script lang="ts">
  import { place } from "../../lib/router.svelte";
  import Collections from "./Collections.svelte";
  import Table from "./Table.svelte";

  const collection = $derived(place.query.collection ?? "");
</script>

<Collections view="documents" chosen={collection}>
  {#key collection}<Table {collection} />{/key}
</Collections>
