<!--
  The panel next to the document editor, with tabs for the document's metadata, attachments,
  counters, time series, revisions and related documents.
-->
<script lang="ts">
  import type { Component } from "svelte";

  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import Attachments from "./Attachments.svelte";
  import Counters from "./Counters.svelte";
  import type { Draft } from "./draft.svelte";
  import Properties from "./Properties.svelte";
  import Related from "./Related.svelte";
  import Revisions from "./Revisions.svelte";
  import TimeSeries from "./TimeSeries.svelte";

  let { draft }: { draft: Draft } = $props();

  const metadata = $derived(draft.stored?.metadata);
  const tabs = $derived<{ name: string; title: string; count?: number; view: Component<{ draft: Draft }> }[]>([
    { name: "properties", title: "Properties", view: Properties },
    { name: "attachments", title: "Attachments", count: metadata?.["@attachments"]?.length, view: Attachments },
    { name: "counters", title: "Counters", count: metadata?.["@counters"]?.length, view: Counters },
    { name: "timeseries", title: "Time series", count: metadata?.["@timeseries"]?.length, view: TimeSeries },
    { name: "revisions", title: "Revisions", view: Revisions },
    { name: "related", title: "Related", view: Related },
  ]);
  // Unless the URL names a tab, the panel shows Properties. If the document does not exist, it
  // shows Revisions (tabs[4]), because a deleted document may still have revisions.
  const selected = $derived(tabs.find((t) => t.name === currentRoute.query.tab) ?? (draft.stored ? tabs[0]! : tabs[4]!));
</script>

<aside aria-label="Document details">
  <div class="tabs" role="tablist">
    {#each tabs as tab (tab.name)}
      <button role="tab" aria-selected={tab === selected} onclick={() => setQuery({ tab: tab.name })}>
        {tab.title}{#if tab.count}<span class="muted">{tab.count}</span>{/if}
      </button>
    {/each}
  </div>
  <div class="panel" role="tabpanel" aria-label={selected.title}><selected.view {draft} /></div>
</aside>

<style>
  aside {
    display: flex;
    flex: none;
    flex-direction: column;
    width: clamp(400px, 34vw, 520px); /* from a window width of 1440 pixels, the tabs fit in one row */
    border-left: 1px solid var(--border);
    background: var(--surface);
  }
  .tabs {
    display: flex;
    flex-wrap: wrap;
    padding: 4px 8px 0;
    border-bottom: 1px solid var(--border);
  }
  .tabs button {
    display: flex;
    gap: 4px;
    height: 32px;
    align-items: center;
    padding: 0 6px;
    border: 0;
    border-bottom: 2px solid transparent;
    background: none;
    font-size: var(--font-size-sm);
    cursor: pointer;
  }
  .tabs button:hover {
    background: var(--hover-bg);
  }
  .tabs button[aria-selected="true"] {
    border-color: var(--accent);
  }
  .panel {
    flex: 1;
    min-height: 0;
    overflow: auto;
  }
  @media (max-width: 1000px) {
    aside {
      width: auto;
      height: 45%;
      border: 0;
      border-top: 1px solid var(--border);
    }
  }
</style>
