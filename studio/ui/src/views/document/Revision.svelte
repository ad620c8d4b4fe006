<!-- Compares a revision with the current version of the document. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import DiffView from "../../components/DiffView.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { databasePath, post } from "../../lib/api";
  import { formatTime } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";
  import { loadRevision } from "./stored";

  let { draft, changeVector }: { draft: Draft; changeVector: string } = $props();

  let reverting = $state(false); // the dialog that confirms the revert is open
  const revisionPromise = $derived(loadRevision(draft.db, changeVector));

  async function revert() {
    await post(databasePath(draft.db, "revisions/revert/docs"), { body: { IdToChangeVector: { [draft.id]: changeVector } } });
    draft.loaded = false; // makes the reload discard unsaved changes
    await draft.reload();
    notifySuccess(`${draft.id} reverted.`);
    setQuery({ revision: null });
  }
</script>

{#await revisionPromise then revision}
  <div class="revision">
    <div class="banner">
      <p>{revision ? `Revision from ${formatTime(revision.metadata["@last-modified"])}` : "This revision no longer exists."}</p>
      <button class="button" onclick={() => setQuery({ revision: null })}>Close</button>
      {#if revision && may("write")}<button class="button" onclick={() => (reverting = true)}>Revert to this revision</button>{/if}
    </div>
    {#if revision}
      {const deleted = $derived(revision.metadata["@flags"]?.includes("DeleteRevision"))}
      <DiffView
        before={deleted ? "" : revision.text}
        value={draft.stored?.text ?? ""}
        labels={[deleted ? "Deleted" : "This revision", draft.stored ? "Current" : "Current: deleted"]}
      />
    {/if}
  </div>
{:catch e}
  <ErrorMessage error={e} />
{/await}

{#if reverting}
  <Confirm title="Revert {draft.id}?" confirmLabel="Revert" onConfirm={revert} close={() => (reverting = false)}>
    <p>
      This restores the document, its attachments and its counters to this revision.{draft.dirty
        ? " Your unsaved changes will be lost."
        : ""}
    </p>
  </Confirm>
{/if}

<style>
  .revision {
    display: flex;
    flex-direction: column;
    height: 100%;
  }
  .banner {
    display: flex;
    align-items: center;
    gap: 8px;
    padding: 7px 12px;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
  }
  .banner p {
    flex: 1;
  }
</style>
