<!-- Confirms the deletion of an analyzer, and lists the indexes that use it. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { deleteAnalyzer, type Analyzer } from "./analyzers";

  let { analyzer, onDeleted, close }: { analyzer: Analyzer; onDeleted: () => unknown; close: () => void } = $props();

  async function confirmDelete() {
    await deleteAnalyzer(currentRoute.database, analyzer);
    notifySuccess(`Analyzer ${analyzer.Name} deleted.`);
    await onDeleted();
  }
</script>

<Confirm title="Delete {analyzer.Name}?" confirmLabel="Delete analyzer" onConfirm={confirmDelete} {close}>
  {#if analyzer.ServerWide}<p class="warning">This deletes it for all databases.</p>{/if}
  {#if analyzer.indexes.length}
    <p>It is used by {analyzer.indexes.join(", ")}. An index keeps working without it until you reset or change the index.</p>
  {:else}
    <p>No index of {currentRoute.database} uses it.</p>
  {/if}
</Confirm>
