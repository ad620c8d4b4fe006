<!-- Confirms the deletion of an analyzer, and lists the indexes that use it. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { done } from "../../lib/notices.svelte";
  import { place } from "../../lib/router.svelte";
  import { remove, type Analyzer } from "./analyzers";

  let { analyzer: a, deleted, close }: { analyzer: Analyzer; deleted: () => unknown; close: () => void } = $props();

  async function yes() {
    await remove(place.database, a);
    done(`Analyzer ${a.Name} deleted.`);
    await deleted();
  }
</script>

<Confirm title="Delete {a.Name}?" act="Delete analyzer" {yes} {close}>
  {#if a.ServerWide}<p class="warn">This deletes it for all databases.</p>{/if}
  {#if a.indexes.length}
    <p>It is used by {a.indexes.join(", ")}. An index keeps working without it until you reset or change the index.</p>
  {:else}
    <p>No index of {place.database} uses it.</p>
  {/if}
</Confirm>
