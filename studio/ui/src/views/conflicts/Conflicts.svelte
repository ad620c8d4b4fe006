<!--
  Lists the documents in conflict. A conflict arises when replicas change a document without knowing
  of each other's change.
-->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { get, isAborted, of } from "../../lib/api";
  import { many, time } from "../../lib/format";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { current } from "../../lib/state.svelte";
  import Policy from "./Policy.svelte";
  import Resolve from "./Resolve.svelte";

  const PAGE = 100; // counts versions, not documents

  let ids = $state.raw<string[] | null>(null);
  let read = $state(0); // the number of versions in the last response
  let total = $state(0);
  let wanted = $state(PAGE);
  let open = $state<Resolve>();
  let configuring = $state(false);
  let scriptFailure = $state.raw<{ Start: string; Error: string } | null>(null);
  let failure = $state<unknown>(null);

  const conflicts = $derived(current.stats?.CountOfDocumentsConflicts);
  const chosen = $derived(place.query.id ?? "");

  // The URL names the open conflict, so that the user's draft survives changes to the list.
  $effect(() => {
    if (!chosen && ids?.[0]) setQuery({ id: ids[0] });
  });

  function resolved() {
    ids = ids!.filter((id) => id.toLowerCase() !== chosen.toLowerCase());
    setQuery({ id: ids[0] });
    void look();
  }

  $effect(() => {
    void conflicts; // reload when the number of conflicts changes
    const stop = new AbortController();
    void look(wanted, stop.signal);
    return () => stop.abort();
  });

  async function look(pageSize = wanted, signal?: AbortSignal) {
    try {
      const found = await get(of(place.database, "replication/conflicts"), { query: { pageSize }, signal });
      const wasListed = ids?.includes(chosen);
      ids = [...new Set<string>(found.Results.map((v: { Id: string }) => v.Id))];
      [read, total, failure] = [found.Results.length, found.TotalResults, null];
      // A script or another user has resolved the open conflict.
      if (wasListed && !ids.includes(chosen) && !open?.isInUse()) setQuery({ id: ids[0] });
      const { Jobs } = await get(of(place.database, "debug/jobs"), { signal });
      scriptFailure = Jobs.find((j: { Name: string }) => j.Name === "ConflictResolution").LastFailure;
    } catch (e) {
      if (!isAborted(e)) failure = e;
    }
  }
</script>

<div class="view">
  {#if scriptFailure || may("operator")}<div class="bar">
      {#if scriptFailure}<span class="small">
          <b class="tag warn">Last failure</b>
          {time(scriptFailure.Start)}: {scriptFailure.Error}
        </span>{/if}
      {#if may("operator")}<button class="button push" onclick={() => (configuring = true)}>Conflict resolution</button>{/if}
    </div>{/if}
  <div class="both">
    {#if failure}<Problem error={failure} retry={look} />{/if}
    {#if ids?.length === 0 && !place.query.id}
      <p class="soft">No conflicts.</p>
    {:else if ids}
      <nav aria-label="Documents in conflict">
        {#each ids as id (id)}
          <a href={link("conflicts", { id })} aria-current={id === chosen ? "page" : undefined}>{id}</a>
        {/each}
        {#if total > read}<button class="button" onclick={() => (wanted += PAGE)}>Show more ({many(total, "version")} total)</button>{/if}
      </nav>
      <div class="one">
        {#key chosen}{#if chosen}<Resolve bind:this={open} id={chosen} {resolved} />{/if}{/key}
      </div>
    {/if}
  </div>
</div>

{#if configuring}<Policy close={() => (configuring = false)} />{/if}

<style>
  .both {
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
    border-right: 1px solid var(--line);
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
    background: var(--hover);
    text-decoration: none;
  }
  a[aria-current] {
    background: var(--chosen);
  }
  .one {
    flex: 1;
    min-width: 0;
    min-height: 0;
  }
  @media (max-width: 640px) {
    .both {
      flex-direction: column;
    }
    nav {
      display: flex;
      width: auto;
      border-right: 0;
      border-bottom: 1px solid var(--line);
    }
    nav > * {
      flex: none;
    }
  }
</style>
