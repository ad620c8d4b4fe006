<!--
  Lists the documents in conflict. A conflict arises when replicas change a document without knowing
  of each other's change.
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, isAborted, databasePath } from "../../lib/api";
  import { pluralize, formatTime } from "../../lib/format";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import ResolutionPolicy from "./ResolutionPolicy.svelte";
  import ResolveConflict from "./ResolveConflict.svelte";

  // The server lists each conflicting version of a document separately. PAGE_SIZE, total and limit
  // therefore count versions, not documents.
  const PAGE_SIZE = 100;

  let ids = $state.raw<string[] | null>(null);
  let loadedVersions = $state(0); // the number of versions in the last response
  let total = $state(0);
  let limit = $state(PAGE_SIZE);
  let resolver = $state<ResolveConflict>(); // the component that shows the open conflict
  let configuring = $state(false); // the ResolutionPolicy dialog is open
  // The last failure of the server's job that resolves conflicts with scripts.
  let scriptFailure = $state.raw<{ Start: string; Error: string } | null>(null);
  let failure = $state<unknown>(null);

  const conflictCount = $derived(currentDatabase.stats?.CountOfDocumentsConflicts);
  const selectedId = $derived(currentRoute.query.id ?? "");

  // Open the first conflict by putting its ID into the URL. It then stays open, with the user's
  // draft, even if another conflict becomes the first in the list.
  $effect(() => {
    if (!selectedId && ids?.[0]) setQuery({ id: ids[0] });
  });

  function onResolved() {
    ids = ids!.filter((id) => id.toLowerCase() !== selectedId.toLowerCase());
    setQuery({ id: ids[0] });
    void load();
  }

  $effect(() => {
    void conflictCount; // reload when the number of conflicts changes
    const controller = new AbortController();
    void load(limit, controller.signal);
    return () => controller.abort();
  });

  async function load(pageSize = limit, signal?: AbortSignal) {
    try {
      const response = await get(databasePath(currentRoute.database, "replication/conflicts"), { query: { pageSize }, signal });
      const wasListed = ids?.includes(selectedId);
      ids = [...new Set<string>(response.Results.map((v: { Id: string }) => v.Id))];
      [loadedVersions, total, failure] = [response.Results.length, response.TotalResults, null];
      // If the open conflict has left the list, a script or another user has resolved it. Open the
      // first conflict instead, unless the user is still working on the resolved one.
      if (wasListed && !ids.includes(selectedId) && !resolver?.isInUse()) setQuery({ id: ids[0] });
      const { Jobs } = await get(databasePath(currentRoute.database, "debug/jobs"), { signal });
      scriptFailure = Jobs.find((j: { Name: string }) => j.Name === "ConflictResolution").LastFailure;
    } catch (e) {
      if (!isAborted(e)) failure = e;
    }
  }
</script>

<div class="view">
  {#if scriptFailure || may("operator")}<div class="toolbar">
      {#if scriptFailure}<span class="small">
          <b class="tag warning">Last failure</b>
          {formatTime(scriptFailure.Start)}: {scriptFailure.Error}
        </span>{/if}
      {#if may("operator")}<button class="button ml-auto" onclick={() => (configuring = true)}>Conflict resolution</button>{/if}
    </div>{/if}
  <div class="split-view">
    {#if failure}<ErrorMessage error={failure} retry={load} />{/if}
    {#if ids?.length === 0 && !currentRoute.query.id}
      <p class="muted">No conflicts.</p>
    {:else if ids}
      <nav aria-label="Documents in conflict">
        {#each ids as id (id)}
          <a href={link("conflicts", { id })} aria-current={id === selectedId ? "page" : undefined}>{id}</a>
        {/each}
        {#if total > loadedVersions}<button class="button" onclick={() => (limit += PAGE_SIZE)}>
            Show more ({pluralize(total, "version")} total)
          </button>{/if}
      </nav>
      <div class="detail-pane">
        {#key selectedId}{#if selectedId}<ResolveConflict bind:this={resolver} id={selectedId} {onResolved} />{/if}{/key}
      </div>
    {/if}
  </div>
</div>

{#if configuring}<ResolutionPolicy close={() => (configuring = false)} />{/if}

<style>
  .split-view {
    display: flex;
    flex: 1;
    min-height: 0;
  }
  p {
    padding: 24px 16px;
  }
  nav {
    flex: none;
    width: 210px;
    overflow: auto;
    padding: 8px;
    border-right: 1px solid var(--border);
    background: var(--surface);
  }
  a {
    display: block;
    padding: 5px 8px;
    border-radius: 5px;
    color: inherit;
    overflow-wrap: anywhere;
  }
  a:hover {
    background: var(--hover-bg);
    text-decoration: none;
  }
  a[aria-current] {
    background: var(--selected-bg);
  }
  .detail-pane {
    flex: 1;
    min-width: 0;
    min-height: 0;
  }
  @media (max-width: 640px) {
    .split-view {
      flex-direction: column;
    }
    nav {
      display: flex;
      width: auto;
      border-right: 0;
      border-bottom: 1px solid var(--border);
    }
    nav > * {
      flex: none;
    }
  }
</style>
