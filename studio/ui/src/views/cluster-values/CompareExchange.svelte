<!-- Lists the compare-exchange values: key-value items that are consistent across the cluster. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Grid, { type Column } from "../../components/Grid.svelte";
  import Problem from "../../components/Problem.svelte";
  import { of, send } from "../../lib/api";
  import { elements, members, plain } from "../../lib/json";
  import { Pages } from "../../lib/pages.svelte";
  import { place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Value from "./Value.svelte";
  import { isGuard, type Exchange } from "./exchange";

  const db = place.database;
  const columns: Column[] = [
    { key: "key", title: "Key", width: 320 },
    { key: "index", title: "Index", width: 100, number: true },
    { key: "value", title: "Value", width: 560 },
  ];

  const prefix = $derived(place.query.prefix ?? "");
  const chosen = $derived(place.query.key ?? null);
  let creating = $state(false);
  let end = 0; // the number of rows seen so far; the server reports no total

  const pages = new Pages<Exchange>(async (start, pageSize, signal) => {
    const answer = await send("GET", of(db, "cmpxchg"), { query: { startsWith: prefix, start, pageSize }, signal });
    const rows = elements(members(await answer.text()).get("Results")!).map((text) => {
      const one = members(text);
      const held = members(one.get("Value") ?? "{}");
      return { key: plain(one.get("Key")), index: one.get("Index")!, value: held.get("Object") ?? "null", metadata: held.get("@metadata") };
    });
    end = Math.max(end, start + rows.length + (rows.length === pageSize ? 1 : 0));
    return { rows, total: end };
  });
  $effect(() => () => pages.close());

  function refresh() {
    end = 0;
    pages.refresh();
  }

  function search(text: string) {
    setQuery({ prefix: text });
    refresh();
  }

  const close = () => {
    creating = false;
    setQuery({ key: null });
    refresh();
  };
</script>

<div class="view">
  <div class="bar">
    {#if may("write")}<button class="button main" onclick={() => (creating = true)}><Plus size={15} /> New value</button>{/if}
    <input
      class="input push"
      type="search"
      placeholder="Filter by key prefix"
      aria-label="Filter by key prefix"
      value={prefix}
      oninput={(event) => search(event.currentTarget.value)}
    />
  </div>
  {#if pages.failure}<Problem error={pages.failure} retry={refresh} />{/if}
  {#if pages.known && pages.count === 0}
    <p class="soft">{prefix ? `No keys start with “${prefix}”.` : "No compare-exchange values yet."}</p>
  {/if}
  <div class="rows" hidden={pages.known && pages.count === 0}>
    <Grid
      label="Compare-exchange values"
      {columns}
      count={pages.count}
      row={pages.row}
      need={pages.need}
      {cell}
      open={(i) => setQuery({ key: pages.row(i)?.key })}
    />
  </div>
</div>

{#snippet cell(row: Exchange, column: Column)}
  {#if column.key === "key"}
    <button class="key" tabindex="-1" onclick={() => setQuery({ key: row.key })}>{row.key}</button>
    {#if isGuard(row.key)}<span class="tag">Atomic guard</span>{/if}
  {:else if column.key === "index"}
    {row.index}
  {:else}
    <span class="mono">{row.value.slice(0, 300)}</span>
  {/if}
{/snippet}

{#if creating || chosen !== null}<Value key={creating ? "" : chosen!} {close} />{/if}

<style>
  .rows {
    flex: 1;
    min-height: 0;
  }
  .rows[hidden] {
    display: none;
  }
  p {
    padding: 24px 16px;
  }
  .key {
    padding: 0;
    border: 0;
    background: none;
    color: var(--accent);
    cursor: pointer;
  }
</style>
