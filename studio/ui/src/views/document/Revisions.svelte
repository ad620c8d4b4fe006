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

  let list = $state.raw<Metadata[]>([]);
  let total = $state<number>();
  let limit = $state(PAGE_SIZE);
  let failure = $state<unknown>(null);

  $effect(() => {
    void draft.stored;
    const controller = new AbortController();
    const query = { id: draft.id, pageSize: limit, metadataOnly: true };
    get(databasePath(draft.db, "revisions"), { query, signal: controller.signal }).then(
      (found) => {
        list = found.Results.map((r: { "@metadata": Metadata }) => r["@metadata"]);
        total = found.TotalResults;
      },
      (e) => isAborted(e) || (failure = e),
    );
    return () => controller.abort();
  });

  const kind = (m: Metadata) =>
    [
      ["DeleteRevision", "Deleted"],
      ["Reverted", "Reverted"],
      ["Conflicted", "Conflicted"],
      ["Resolved", "Resolved"],
    ].find(([flag]) => m["@flags"]?.includes(flag!))?.[1] ?? "";
</script>

{#if failure}<ErrorMessage error={failure} />{/if}
<ul>
  {#each list as m (m["@change-vector"])}
    {@const vector = m["@change-vector"]}
    <li>
      <button aria-pressed={vector === currentRoute.query.revision} onclick={() => setQuery({ revision: vector })}>
        <span>{formatTime(m["@last-modified"])}</span>
        <span class="soft">{kind(m)}</span>
        <span class="soft small">{vector === draft.stored?.metadata["@change-vector"] ? "Current" : formatAgo(m["@last-modified"])}</span>
      </button>
    </li>
  {/each}
</ul>
{#if total === 0}
  <p class="soft">
    No revisions. {#if may("admin")}<a href={link("keeping")}>Configure revisions</a>{/if}
  </p>
{:else if total && total > list.length}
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
    background: var(--hover);
  }
  li button[aria-pressed="true"] {
    background: var(--chosen);
  }
  li button[aria-pressed="true"] .soft {
    color: inherit;
  }
  p {
    padding: 12px 14px;
  }
</style>
