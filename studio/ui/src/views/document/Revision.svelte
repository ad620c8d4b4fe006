<!-- Compares a revision with the current version of the document. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import Difference from "../../components/Difference.svelte";
  import Problem from "../../components/Problem.svelte";
  import { of, post } from "../../lib/api";
  import { time } from "../../lib/format";
  import { done } from "../../lib/notices.svelte";
  import { setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";
  import { revision } from "./stored";

  let { draft, vector }: { draft: Draft; vector: string } = $props();

  let reverting = $state(false);
  const found = $derived(revision(draft.db, vector));

  async function revert() {
    await post(of(draft.db, "revisions/revert/docs"), { body: { IdToChangeVector: { [draft.id]: vector } } });
    draft.known = false; // makes the reload discard unsaved changes
    await draft.look();
    done(`${draft.id} reverted.`);
    setQuery({ revision: null });
  }
</script>

{#await found then old}
  <div class="revision">
    <div class="strip">
      <p>{old ? `Revision from ${time(old.metadata["@last-modified"])}` : "This revision no longer exists."}</p>
      <button class="button" onclick={() => setQuery({ revision: null })}>Close</button>
      {#if old && may("write")}<button class="button" onclick={() => (reverting = true)}>Revert to this revision</button>{/if}
    </div>
    {#if old}
      {@const deleted = old.metadata["@flags"]?.includes("DeleteRevision")}
      <Difference
        before={deleted ? "" : old.text}
        value={draft.stored?.text ?? ""}
        labels={[deleted ? "Deleted" : "This revision", draft.stored ? "Current" : "Current: deleted"]}
      />
    {/if}
  </div>
{:catch e}
  <Problem error={e} />
{/await}

{#if reverting}
  <Confirm title="Revert {draft.id}?" act="Revert" yes={revert} close={() => (reverting = false)}>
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
  .strip {
    display: flex;
    align-items: center;
    gap: 8px;
    padding: 7px 12px;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .strip p {
    flex: 1;
  }
</style>
