<!-- Confirms the deletion of an analyzer, and lists the indexes that use it. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { remove, type Analyzer } from "./analyzers";

  let { analyzer: a, onDeleted, close }: { analyzer: Analyzer; onDeleted: () => unknown; close: () => void } = $props();

  async function confirmDelete() {
    await remove(currentRoute.database, a);
    notifySuccess(`Analyzer ${a.Name} deleted.`);
    await onDeleted();
  }
</script>

<Confirm title="Delete {a.Name}?" confirmLabel="Delete analyzer" onConfirm={confirmDelete} {close}>
  {#if a.ServerWide}<p class="warn">This deletes it for all databases.</p>{/if}
  {#if a.indexes.length}
    <p>It is used by {a.indexes.join(", ")}. An index keeps working without it until you reset or change the index.</p>
  {:else}
    <p>No index of {currentRoute.database} uses it.</p>
  {/if}
</Confirm>
