<!--
  A sidebar with the collections of the database and their live document counts, next to a view of
  the selected collection.
-->
<script lang="ts" module>
  import { currentDatabase } from "../../lib/state.svelte";

  // System collections, whose names start with "@", come last.
  export const collectionNames = () =>
    Object.keys(currentDatabase.collections).sort((a, b) => Number(a[0] === "@") - Number(b[0] === "@") || a.localeCompare(b));
</script>

<script lang="ts">
  import type { Snippet } from "svelte";

  import { formatCount } from "../../lib/format";
  import { link } from "../../lib/router.svelte";

  // view is the view that the links open. selected is the name of the selected collection, or empty
  // for all documents.
  let { view, selected, children }: { view: "documents" | "schema"; selected: string; children: Snippet } = $props();

  let nav: HTMLElement;

  const names = $derived(collectionNames());
  // ariaCurrent returns the aria-current attribute of a collection's link. It is set only for the
  // selected collection, so it also serves as a predicate.
  const ariaCurrent = (name: string) => (name.toLowerCase() === selected.toLowerCase() ? "page" : undefined);
  const selectedIndex = $derived(names.findIndex(ariaCurrent));

  $effect(() => {
    if (selectedIndex >= 0) nav.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
  });
</script>

<div class="split-view">
  <nav aria-label="Collections" bind:this={nav}>
    {#if view === "documents"}
      <a href={link(view)} aria-current={ariaCurrent("")}>
        <span>All documents</span><span class="muted">
          {currentDatabase.stats ? formatCount(currentDatabase.stats.CountOfDocuments) : ""}
        </span>
      </a>
    {/if}
    {#each names as name (name)}
      <a href={link(view, { collection: name })} aria-current={ariaCurrent(name)} title={name}>
        <span>{name}</span><span class="muted">{formatCount(currentDatabase.collections[name]!)}</span>
      </a>
    {/each}
  </nav>
  <div class="detail-pane">{@render children()}</div>
</div>

<style>
  .split-view {
    display: flex;
    height: 100%;
    min-height: 0;
  }
  .detail-pane {
    flex: 1;
    min-width: 0;
    min-height: 0;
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
    display: flex;
    justify-content: space-between;
    gap: 8px;
    padding: 5px 8px;
    border-radius: 5px;
    color: inherit;
    font-variant-numeric: tabular-nums;
  }
  a:hover {
    background: var(--hover-bg);
    text-decoration: none;
  }
  a[aria-current] {
    background: var(--selected-bg);
  }
  a[aria-current] .muted {
    color: inherit;
  }
  span:first-child {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  @media (max-width: 1000px) {
    nav {
      width: 176px;
    }
  }
  @media (max-width: 640px) {
    .split-view {
      flex-direction: column;
    }
    nav {
      display: flex;
      width: auto;
      padding: 6px 8px;
      border-right: 0;
      border-bottom: 1px solid var(--border);
    }
    a {
      flex: none;
      max-width: 70%;
    }
  }
</style>
