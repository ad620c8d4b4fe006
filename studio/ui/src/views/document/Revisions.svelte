<!-- Lists the revisions of the document. Clicking one compares it with the current version. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, isAborted, databasePath } from "../../lib/api";
  import { formatAgo, formatCount, formatTime } from "../../lib/format";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";
  import type { Metadata } from "./stored";

  let { draft }: { draft: Draft } = $props();

  const PAGE_SIZE = 50;

  let revisions = $state.raw<Metadata[]>([]);
  let total = $state<number>();
  let limit = $state(PAGE_SIZE);
  let failure = $state<unknown>(null);

  $effect(() => {
    void draft.stored; // reload when the document changes
    const controller = new AbortController();
    const query = { id: draft.id, pageSize: limit, metadataOnly: true };
    get(databasePath(draft.db, "revisions"), { query, signal: controller.signal }).then(
      (response) => {
        revisions = response.Results.map((r: { "@metadata": Metadata }) => r["@metadata"]);
        total = response.TotalResults;
      },
      (e) => isAborted(e) || (failure = e),
    );
    return () => controller.abort();
  });

  // flagLabel returns a label that says how a revision came about, or "" for an ordinary write.
  // Each pair is a flag in @flags and its label, and the first flag that the revision has wins.
  const flagLabel = (metadata: Metadata) =>
    [
      ["DeleteRevision", "Deleted"],
      ["Reverted", "Reverted"],
      ["Conflicted", "Conflicted"],
      ["Resolved", "Resolved"],
    ].find(([flag]) => metadata["@flags"]?.includes(flag!))?.[1] ?? "";
</script>

{#if failure}<ErrorMessage error={failure} />{/if}
<ul>
  {#each revisions as metadata (metadata["@change-vector"])}
    {const changeVector = $derived(metadata["@change-vector"])}
    <li>
      <button aria-pressed={changeVector === currentRoute.query.revision} onclick={() => setQuery({ revision: changeVector })}>
        <span>{formatTime(metadata["@last-modified"])}</span>
        <span class="muted">{flagLabel(metadata)}</span>
        <span class="muted small">
          {changeVector === draft.stored?.metadata["@change-vector"] ? "Current" : formatAgo(metadata["@last-modified"])}
        </span>
      </button>
    </li>
  {/each}
</ul>
{#if total === 0}
  <p class="muted">
    No revisions. {#if may("admin")}<a href={link("keeping")}>Configure revisions</a>{/if}
  </p>
{:else if total && total > revisions.length}
  <p><button class="button" onclick={() => (limit += PAGE_SIZE)}>Show more ({formatCount(total)} total)</button></p>
{/if}

<style>
  ul {
    margin: 0;
    padding: 6px;
    list-style: none;
  }
  li button {
    display: grid;
    grid-template-columns: 150px 1fr auto;
    gap: 8px;
    width: 100%;
    padding: 6px 8px;
    border: 0;
    border-radius: 5px;
    background: none;
    text-align: left;
    cursor: pointer;
  }
  li button:hover {
    background: var(--hover-bg);
  }
  li button[aria-pressed="true"] {
    background: var(--selected-bg);
  }
  li button[aria-pressed="true"] .muted {
    color: inherit;
  }
  p {
    padding: 12px 14px;
  }
</style>
