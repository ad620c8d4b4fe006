<!--
  The time series of a document. The user can select one, view its entries as a chart and a table,
  and add or delete entries.
-->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { get, isAborted, of } from "../../lib/api";
  import { count } from "../../lib/format";
  import { place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";
  import NewEntry from "./NewEntry.svelte";
  import Series from "./Series.svelte";

  let { draft }: { draft: Draft } = $props();

  interface Found {
    Name: string;
    NumberOfEntries: number;
  }

  let list = $state.raw<Found[]>([]);
  let adding = $state(false);
  let failure = $state<unknown>(null);

  const chosen = $derived(list.find((s) => s.Name.toLowerCase() === place.query.series?.toLowerCase()) ?? list[0]);

  $effect(() => {
    void [draft.beat, draft.stored];
    const stop = new AbortController();
    get(of(draft.db, "timeseries/stats"), { query: { docId: draft.id }, signal: stop.signal }).then(
      (found) => (list = found.TimeSeries),
      (e) => isAborted(e) || (failure = e),
    );
    return () => stop.abort();
  });
</script>

<div class="all">
  <div class="choice">
    {#if list.length > 0}
      <select
        class="input"
        aria-label="Time series"
        value={chosen?.Name}
        onchange={(event) => setQuery({ series: event.currentTarget.value })}
      >
        {#each list as s (s.Name)}<option value={s.Name}>{s.Name} ({count(s.NumberOfEntries)})</option>{/each}
      </select>
    {/if}
    {#if may("write")}<button class="button" disabled={!draft.stored} onclick={() => (adding = true)}>Add entry</button>{/if}
  </div>
  {#if failure}<Problem error={failure} />{/if}
  {#if chosen}
    {#key chosen.Name}<Series {draft} name={chosen.Name} total={chosen.NumberOfEntries} />{/key}
  {:else if !may("write")}
    <p class="soft">No time series.</p>
  {/if}
</div>

{#if adding}<NewEntry {draft} series={chosen?.Name ?? ""} close={() => (adding = false)} />{/if}

<style>
  .all {
    display: flex;
    flex-direction: column;
    height: 100%;
  }
  .choice {
    display: flex;
    gap: 6px;
    padding: 10px 12px;
  }
  select {
    flex: 1;
  }
</style>
