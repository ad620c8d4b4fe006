<!--
  The time series of a document. The user can select one, view its entries as a chart and a table,
  and add or delete entries.
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, isAborted, databasePath } from "../../lib/api";
  import { formatCount } from "../../lib/format";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";
  import EntryDialog from "./EntryDialog.svelte";
  import SeriesEntries from "./SeriesEntries.svelte";

  let { draft }: { draft: Draft } = $props();

  interface SeriesStats {
    Name: string;
    NumberOfEntries: number;
  }

  let allSeries = $state.raw<SeriesStats[]>([]);
  let adding = $state(false);
  let failure = $state<unknown>(null);

  const selected = $derived(allSeries.find((s) => s.Name.toLowerCase() === currentRoute.query.series?.toLowerCase()) ?? allSeries[0]);

  $effect(() => {
    void [draft.changeCount, draft.stored]; // reload when the document or its time series change
    const controller = new AbortController();
    get(databasePath(draft.db, "timeseries/stats"), { query: { docId: draft.id }, signal: controller.signal }).then(
      (response) => (allSeries = response.TimeSeries),
      (e) => isAborted(e) || (failure = e),
    );
    return () => controller.abort();
  });
</script>

<div class="container">
  <div class="series-picker">
    {#if allSeries.length > 0}
      <select
        class="input"
        aria-label="Time series"
        value={selected?.Name}
        onchange={(event) => setQuery({ series: event.currentTarget.value })}
      >
        {#each allSeries as s (s.Name)}<option value={s.Name}>{s.Name} ({formatCount(s.NumberOfEntries)})</option>{/each}
      </select>
    {/if}
    {#if may("write")}<button class="button" disabled={!draft.stored} onclick={() => (adding = true)}>Add entry</button>{/if}
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  {#if selected}
    {#key selected.Name}<SeriesEntries {draft} name={selected.Name} total={selected.NumberOfEntries} />{/key}
  {:else if !may("write")}
    <p class="muted">No time series.</p>
  {/if}
</div>

{#if adding}<EntryDialog {draft} series={selected?.Name ?? ""} close={() => (adding = false)} />{/if}

<style>
  .container {
    display: flex;
    flex-direction: column;
    height: 100%;
  }
  .series-picker {
    display: flex;
    gap: 6px;
    padding: 10px 12px;
  }
  select {
    flex: 1;
  }
</style>
