<!-- Lists the compare-exchange values: key-value items that are consistent across the cluster. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Grid, { type Column } from "../../components/Grid.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { databasePath, send } from "../../lib/api";
  import { rawElements, rawProperties, displayValue } from "../../lib/json";
  import { PagedRows } from "../../lib/paged-rows.svelte";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import ValueDialog from "./ValueDialog.svelte";
  import { isAtomicGuard, type CompareExchangeValue } from "./compare-exchange";

  const db = currentRoute.database;
  const columns: Column[] = [
    { key: "key", title: "Key", width: 320 },
    { key: "index", title: "Index", width: 100, number: true },
    { key: "value", title: "Value", width: 560 },
  ];

  const prefix = $derived(currentRoute.query.prefix ?? "");
  const selected = $derived(currentRoute.query.key ?? null); // the key that is open in ValueDialog
  let creating = $state(false);
  // The server reports no total, so knownRows stands in for it: the number of rows seen so far,
  // plus one if the last page was full, so that scrolling to the end loads the next page.
  let knownRows = 0;

  const pages = new PagedRows<CompareExchangeValue>(async (start, pageSize, signal) => {
    const response = await send("GET", databasePath(db, "cmpxchg"), { query: { startsWith: prefix, start, pageSize }, signal });
    const rows = rawElements(rawProperties(await response.text()).get("Results")!).map((text) => {
      const item = rawProperties(text);
      // The server wraps the user's value as {"Object": value, "@metadata": metadata}.
      const wrapper = rawProperties(item.get("Value") ?? "{}");
      return {
        key: displayValue(item.get("Key")),
        index: item.get("Index")!,
        value: wrapper.get("Object") ?? "null",
        metadata: wrapper.get("@metadata"),
      };
    });
    knownRows = Math.max(knownRows, start + rows.length + (rows.length === pageSize ? 1 : 0));
    return { rows, total: knownRows };
  });
  $effect(() => () => pages.close());

  function refresh() {
    knownRows = 0;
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
  <div class="toolbar">
    {#if may("write")}<button class="button primary" onclick={() => (creating = true)}><Plus size={15} /> New value</button>{/if}
    <input
      class="input ml-auto"
      type="search"
      placeholder="Filter by key prefix"
      aria-label="Filter by key prefix"
      value={prefix}
      oninput={(event) => search(event.currentTarget.value)}
    />
  </div>
  {#if pages.failure}<ErrorMessage error={pages.failure} retry={refresh} />{/if}
  {#if pages.loaded && pages.count === 0}
    <p class="muted">{prefix ? `No keys start with “${prefix}”.` : "No compare-exchange values yet."}</p>
  {/if}
  <div class="rows" hidden={pages.loaded && pages.count === 0}>
    <Grid
      label="Compare-exchange values"
      {columns}
      count={pages.count}
      row={pages.row}
      onVisibleRange={pages.setVisibleRange}
      {cell}
      open={(i) => setQuery({ key: pages.row(i)?.key })}
    />
  </div>
</div>

{#snippet cell(row: CompareExchangeValue, column: Column)}
  {#if column.key === "key"}
    <button class="key" tabindex="-1" onclick={() => setQuery({ key: row.key })}>{row.key}</button>
    {#if isAtomicGuard(row.key)}<span class="tag">Atomic guard</span>{/if}
  {:else if column.key === "index"}
    {row.index}
  {:else}
    <span class="mono">{row.value.slice(0, 300)}</span>
  {/if}
{/snippet}

{#if creating || selected !== null}<ValueDialog key={creating ? "" : selected!} {close} />{/if}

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
