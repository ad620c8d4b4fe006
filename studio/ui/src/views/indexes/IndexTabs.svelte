<!-- Links to the views of one index. -->
<script lang="ts">
  import { link, currentRoute } from "../../lib/router.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import { indexQuery } from "./indexes";

  const name = $derived(currentRoute.query.name ?? "");
  const isMapReduce = $derived(currentDatabase.stats?.Indexes.find((i) => i.Name === name)?.Type.includes("Reduce"));
  const tabs = $derived([
    { view: "index", title: "Definition" },
    { view: "terms", title: "Terms" },
    ...(isMapReduce ? [{ view: "map-reduce", title: "Map-reduce" }] : []),
    { view: "index-performance", title: "Performance" },
    { view: "index-errors", title: "Errors" },
  ]);
</script>

<b>{name}</b>
<nav aria-label="Parts of the index">
  {#each tabs as tab (tab.view)}
    <a class="button ghost" aria-current={currentRoute.view === tab.view ? "page" : undefined} href={link(tab.view, { name })}>
      {tab.title}
    </a>
  {/each}
  <a class="button ghost" href={link("query", { q: indexQuery(name) })}>Query</a>
</nav>

<style>
  nav {
    display: flex;
    flex-wrap: wrap;
  }
  a[aria-current] {
    background: var(--selected-bg);
  }
  b {
    overflow-wrap: anywhere;
  }
</style>
