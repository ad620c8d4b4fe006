<!-- Links to the views of one index. -->
<script lang="ts">
  import { link, place } from "../../lib/router.svelte";
  import { current } from "../../lib/state.svelte";
  import { queryOf } from "./indexes";

  const name = $derived(place.query.name ?? "");
  const reduces = $derived(current.stats?.Indexes.find((i) => i.Name === name)?.Type.includes("Reduce"));
  const parts = $derived([
    { view: "index", title: "Definition" },
    { view: "terms", title: "Terms" },
    ...(reduces ? [{ view: "map-reduce", title: "Map-reduce" }] : []),
    { view: "index-performance", title: "Performance" },
    { view: "index-errors", title: "Errors" },
  ]);
</script>

<b>{name}</b>
<nav aria-label="Parts of the index">
  {#each parts as part (part.view)}
    <a class="button bare" aria-current={place.view === part.view ? "page" : undefined} href={link(part.view, { name })}>{part.title}</a>
  {/each}
  <a class="button bare" href={link("query", { q: queryOf(name) })}>Query</a>
</nav>

<style>
  nav {
    display: flex;
    flex-wrap: wrap;
  }
  a[aria-current] {
    background: var(--chosen);
  }
  b {
    overflow-wrap: anywhere;
  }
</style>
