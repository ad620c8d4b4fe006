<!--
  Shows the active filters and sort order of the document table, and the index that serves them.
-->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";

  import { pluralize } from "../../lib/format";
  import { link, navigate, setQuery } from "../../lib/router.svelte";
  import Hints from "../query/Hints.svelte";
  import { isIndex, shortIndexName } from "../query/run.svelte";
  import { parsePath } from "../../editor/rql-names";
  import { describeCondition, METADATA_COLUMNS, serializeFilter, type Condition, type SortOrder } from "./filter";
  import type { Search } from "./search.svelte";

  let {
    search,
    conditions,
    order,
    total,
    onIndexConfirmed,
    onRemove,
  }: {
    search: Search;
    conditions: Condition[];
    order?: SortOrder;
    total: number; // the number of documents that match
    onIndexConfirmed: () => void; // the user has agreed to create the index
    // onRemove is called after a condition or the sort order was removed. The button that had the
    // focus disappears with it, so the parent must move the focus.
    onRemove: () => void;
  } = $props();

  // remove removes a condition or the sort order. `change` holds the URL parameters that do so.
  function remove(change: Record<string, string | null>) {
    setQuery(change);
    onRemove();
  }

  // pathKey is equal for paths that differ only in quotes and array brackets, such as
  // Lines[].Product and Lines.Product.
  const pathKey = (path: string) => JSON.stringify(parsePath(path).filter(Boolean));

  // replaceField replaces a field in the conditions and the sort order. It applies the server's
  // suggestion for a misspelled field name.
  function replaceField(oldPath: string, newPath: string) {
    const replacePath = (path: string) => (pathKey(path) === pathKey(oldPath) ? newPath : path);
    setQuery({
      filter: serializeFilter(conditions.map((c) => ({ ...c, path: replacePath(c.path) }))),
      sort: order && replacePath(order.key),
    });
  }
</script>

{#snippet chip(text: string, change: Record<string, string | null>)}
  <span class="chip">
    <span>{text}</span>
    <button aria-label="Remove: {text}" onclick={() => remove(change)}><X size={13} /></button>
  </span>
{/snippet}

<div class="toolbar">
  {#each conditions as condition, i (i)}
    {@render chip(describeCondition(condition), { filter: serializeFilter(conditions.filter((other) => other !== condition)) })}
  {/each}
  {#if order}
    {@render chip(`Sorted by ${METADATA_COLUMNS.get(order.key) ?? order.key}${order.descending ? ", descending" : ""}`, {
      sort: null,
      desc: null,
    })}
  {/if}
  <p class="ml-auto small" role="status">
    {#if search.index}
      {pluralize(total, "document")}{#if isIndex(search.index)}, from {search.createsIndex ? "the new auto-index" : ""}
        <a href={link("index", { name: search.index })} title={search.index}>{shortIndexName(search.index)}</a>
      {/if}
      {#if search.isStale}<b class="tag warning">Stale: some changes are not indexed yet</b>{/if}
    {:else if search.createsIndex}
      Creating an auto-index for these fields…
    {/if}
  </p>
  <a class="button" href={link("query", search.query)}>Open as query</a>
</div>
{#if search.documentsToIndex}
  <div class="toolbar" role="alert">
    No index has these fields yet. Creating one reads {pluralize(search.documentsToIndex, "document")}, and adds work to later writes.
    <button class="button primary" onclick={() => (search.confirmIndexing(), onIndexConfirmed())}>Create auto-index</button>
  </div>
{/if}
<Hints
  hints={search.hints}
  fix={({ Kind, Name, Suggestion }) =>
    Kind === "UnknownField"
      ? () => replaceField(Name, Suggestion!)
      : Kind === "UnknownCollection"
        ? () => setQuery({ collection: Suggestion })
        : undefined}
  useQuery={(q) => navigate(link("query", { q, p: search.query.p }))}
/>

<style>
  .toolbar {
    padding-block: 6px;
  }
  p,
  .chip {
    overflow-wrap: anywhere;
  }
  .chip {
    display: inline-flex;
    align-items: center;
    padding-left: 10px;
    border-radius: 13px;
    background: var(--selected-bg);
  }
  .chip button {
    display: grid;
    flex: none;
    place-items: center;
    width: 26px;
    height: 26px;
    padding: 0;
    border: 0;
    border-radius: 13px;
    background: none;
    cursor: pointer;
  }
</style>
