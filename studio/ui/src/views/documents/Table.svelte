<!--
  A table of the documents in one collection, or of all documents. Unless it is filtered or sorted,
  the most recently written come first. The parent recreates it for another collection.
-->
<script lang="ts">
  import { untrack } from "svelte";
  import Columns3 from "@lucide/svelte/icons/columns-3";
  import Download from "@lucide/svelte/icons/download";
  import Eye from "@lucide/svelte/icons/eye";
  import Funnel from "@lucide/svelte/icons/funnel";
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import Grid, { type Column } from "../../components/Grid.svelte";
  import Problem from "../../components/Problem.svelte";
  import { isQueryable } from "../../editor/rql-names";
  import { del, of, post } from "../../lib/api";
  import { many } from "../../lib/format";
  import { done, finished } from "../../lib/notices.svelte";
  import { Pages } from "../../lib/pages.svelte";
  import { go, link, place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { recall, remember } from "../../lib/settings.svelte";
  import { current, refresh } from "../../lib/state.svelte";
  import Applied from "./Applied.svelte";
  import ColumnChoice from "./Columns.svelte";
  import Empty from "./Empty.svelte";
  import Export from "./Export.svelte";
  import { METADATA, queryOf, read, written } from "./filter";
  import Filter from "./Filter.svelte";
  import Preview from "./Preview.svelte";
  import { References } from "./references.svelte";
  import { Search } from "./search.svelte";
  import { column, isField, preview, query, standard, text, type Row } from "./table";
  import Value from "./Value.svelte";

  const SELECTED_MOST = 10_000; // the most documents that one click can select
  const STALE_MS = 1000; // polling interval while the index is stale

  const db = place.database; // constant, because switching databases recreates the view
  let { collection }: { collection: string } = $props(); // an empty collection means all documents

  // svelte-ignore state_referenced_locally (the table is recreated for another collection)
  const setting = `columns/${db}/${collection}`;

  let chosen = $state.raw(recall<Column[] | null>(setting, null));
  let available = $state.raw<string[]>([]); // the field paths that the documents have
  let first = $state.raw<Row>(); // determines which columns are numeric

  const filter = $derived(place.query.filter ?? "");
  const parsed = $derived(read(filter));
  const conditions = $derived(parsed ?? []);
  const sorted = $derived(isQueryable(place.query.sort ?? "") ? place.query.sort! : "");
  const descending = $derived(place.query.desc !== undefined);
  const order = $derived(sorted ? { key: sorted, descending } : undefined);
  const search = $derived(conditions.length > 0 || order ? new Search(db, collection, queryOf(collection, conditions, order)) : null);

  // Fields that are used for filtering or sorting are always shown.
  const base = $derived(chosen ?? standard(collection, available, first));
  const columns = $derived.by(() => {
    const used = new Set([...conditions.map((c) => c.path), sorted].filter((path) => path && !path.includes("[]")));
    const more = [...used].filter((path) => !base.some((c) => c.key === path)).map((path) => column(path, first));
    return [...base.slice(0, 1), ...more, ...base.slice(1)].map((c) => ({
      ...c,
      sortable: isField(c.key) ? isQueryable(c.key) : METADATA.has(c.key),
    }));
  });

  async function load(by: Search | null, start: number, size: number, signal: AbortSignal) {
    const isFirst = available.length === 0;
    const fields = () => columns.map((c) => c.key).filter(isField);
    // The Contents column needs all fields, and so does the choice of default columns.
    const all = columns.some((c) => c.key === "@contents");
    if (by && !isFirst) return by.read(fields(), all, start, size, signal);
    const page = await preview(db, collection, all || (isFirst && !chosen) ? [] : fields(), by ? 0 : start, size, signal);
    if (isFirst && !signal.aborted) [available, first] = [page.available, page.rows[0]];
    return by ? by.read(fields(), all, start, size, signal) : page;
  }

  const pages = $derived.by(() => {
    const by = search;
    return new Pages<Row>((start, size, signal) => load(by, start, size, signal));
  });

  let selected = $state.raw(new Set<string>()); // document IDs
  let last = 0;

  let grid: Grid<Row>;
  $effect.pre(() => {
    const shown = pages;
    untrack(() => {
      grid?.rewind();
      // clear the selection, so that documents hidden by a filter cannot be deleted
      [selected, last] = [new Set(), 0];
    });
    return () => shown.close();
  });

  const references = new References(db);
  $effect(() => references.close);

  // New writes appear at once, unless the user has scrolled down, where they would shift the
  // visible rows.
  let atTop = true;
  let seen: number | undefined;
  $effect(() => {
    const etag: number | undefined = current.stats?.LastDocEtag;
    untrack(() => {
      if (seen === undefined || etag === seen) return;
      references.recheck();
      if (atTop && !search?.isReading) pages.refresh();
    });
    seen = etag;
  });
  $effect(() => {
    if (!search?.isStale) return;
    const timer = setInterval(() => atTop && !search?.isReading && pages.refresh(), STALE_MS);
    return () => clearInterval(timer);
  });

  // sort cycles through ascending, descending and unsorted.
  function sort({ key }: Column) {
    const isSame = key === sorted;
    setQuery({ sort: isSame && descending ? null : key, desc: isSame && !descending });
  }

  let filtering = $state(false);
  let filterButton: HTMLButtonElement;

  function need(from: number, to: number) {
    atTop = from === 0;
    pages.need(from, to);
  }

  async function toggle(i: number, through: boolean) {
    const one = pages.row(i);
    if (!one) return;
    const set = new Set(selected);
    if (!through) {
      if (!set.delete(one.id)) set.add(one.id);
    } else {
      const [from, to] = [Math.min(last, i), Math.min(Math.max(last, i) + 1, Math.min(last, i) + SELECTED_MOST)];
      const rows = Array.from({ length: to - from }, (_, k) => pages.row(from + k));
      const ids = rows.every(Boolean)
        ? rows.map((row) => row!.id)
        : search
          ? await search.ids(from, to - from)
          : (await preview(db, collection, ["@id"], from, to - from)).rows.map((row) => row.id);
      for (const id of ids) set.add(id);
    }
    last = i;
    selected = set;
  }

  function choose(columns: Column[] | null) {
    chosen = columns;
    remember(setting, columns);
    pages.refresh();
  }

  function resize(column: Column, width: number) {
    chosen = columns.map((c) => (c.key === column.key ? { ...c, width } : c));
    remember(setting, chosen);
  }

  const open = (i: number) => {
    const row = pages.row(i);
    if (row) go(link("document", { id: row.id }));
  };

  let asking = $state<"" | "columns" | "export" | "delete" | "delete all">("");
  let shown = $state(""); // the ID of the document in the preview dialog
  const close = () => (asking = "");

  async function changed(what: string) {
    done(what);
    selected = new Set();
    pages.refresh();
    await refresh();
  }

  async function remove() {
    const ids = [...selected];
    await post(of(db, "bulk_docs"), { body: { Commands: ids.map((Id) => ({ Type: "DELETE", Id, ChangeVector: null })) } });
    await changed(`${many(ids.length, "document")} deleted.`);
  }

  async function removeAll() {
    const { OperationId } = await del(of(db, "queries"), { body: { Query: query(collection) } });
    await finished(db, OperationId);
    await changed(`All documents in ${collection} deleted.`);
  }

  const isFiltered = $derived(conditions.length > 0);
  const isEmpty = $derived(pages.known && pages.count === 0);
  const total = $derived(
    !isFiltered ? pages.count : ((collection ? current.collections[collection] : current.stats?.CountOfDocuments) ?? 0),
  );
</script>

<div class="view">
  <div class="bar">
    {#if may("write")}<a class="button main" href={link("document", { new: collection || "@empty" })}>
        <Plus size={15} /> <span class="name">New document{collection ? ` in ${collection}` : ""}</span>
      </a>{/if}
    <button class="button" aria-expanded={filtering} bind:this={filterButton} onclick={() => (filtering = !filtering)}>
      <Funnel size={15} /> Filter
    </button>
    <button class="button" onclick={() => (asking = "columns")}><Columns3 size={15} /> Columns</button>
    {#if collection}<a class="button" href={link("schema", { collection })}>View schema</a>{/if}
    {#if isFiltered && selected.size === 0}
      <a class="button" href={link("query", search!.query)} title="The Query page downloads the results of this filter">
        <Download size={15} /> Export results
      </a>
    {:else}
      <button class="button" disabled={pages.count === 0} onclick={() => (asking = "export")}><Download size={15} /> Export</button>
    {/if}
    {#if selected.size > 0}
      <span class="push">{many(selected.size, "document")} selected</span>
      <button class="button" onclick={() => (selected = new Set())}>Clear</button>
      {#if may("write")}<button class="button danger" onclick={() => (asking = "delete")}>Delete</button>{/if}
    {:else if collection && pages.count > 0 && !search && may("write")}
      <button class="button bare danger push" onclick={() => (asking = "delete all")}>Delete all</button>
    {/if}
  </div>
  {#if filtering}
    <Filter
      {collection}
      {available}
      add={(condition) => setQuery({ filter: written([...conditions, condition]) })}
      close={() => ((filtering = false), filterButton.focus())}
    />
  {/if}
  {#if !parsed}<Problem error="The filter in this link is not valid, so the documents are not filtered." />{/if}
  {#if search}
    <Applied {search} {conditions} {order} total={pages.count} agreed={pages.refresh} removed={() => filterButton.focus()} />
  {/if}
  {#if pages.failure}<Problem error={pages.failure} retry={pages.refresh} />{/if}
  {#if isEmpty && !search?.toIndex && !(search?.creates && !search.index)}
    {#if isFiltered || search?.isStale}
      <p class="none soft">No documents match{search?.isStale ? " so far" : ""}.</p>
    {:else if collection}
      <p class="none soft">No documents in {collection}.</p>
    {:else}
      <Empty filled={pages.refresh} />
    {/if}
  {/if}
  <div class="rows" class:hidden={isEmpty}>
    <Grid
      bind:this={grid}
      {order}
      {sort}
      label={collection || "All documents"}
      {columns}
      count={pages.count}
      row={pages.row}
      {need}
      {cell}
      {open}
      {resize}
      {toggle}
      selected={(i) => selected.has(pages.row(i)?.id ?? "")}
    />
  </div>
</div>

{#snippet cell(row: Row, column: Column, _: number, active: boolean)}
  {#if column.key === "@id"}
    <span class="id">
      <a href={link("document", { id: row.id })} tabindex="-1" title={row.id}>{row.id}</a>
      <button tabindex="-1" aria-label="Preview {row.id}" onclick={() => (shown = row.id)}><Eye size={14} /></button>
    </span>
  {:else if column.key === "@contents"}
    <span class="soft">{text(row, column.key)}</span>
  {:else if isField(column.key)}
    <Value value={row.values.get(column.key)} own={row.id} {references} {active} />
  {:else}
    {text(row, column.key)}
  {/if}
{/snippet}

{#if asking === "columns"}
  <ColumnChoice {collection} columns={base} {available} {choose} {close} />
{:else if asking === "export"}
  <Export {collection} {total} ids={[...selected]} columns={columns.map((c) => c.key)} {close} />
{:else if asking === "delete"}
  <Confirm title="Delete {many(selected.size, 'document')}?" act="Delete" yes={remove} {close}>
    <p class="ids">{[...selected].slice(0, 5).join(", ")}{selected.size > 5 ? ` and ${selected.size - 5} more` : ""}</p>
  </Confirm>
{:else if asking === "delete all"}
  <Confirm
    title="Delete all documents in {collection}?"
    act="Delete {many(pages.count, 'document')}"
    word={collection}
    yes={removeAll}
    {close}
  />
{/if}
{#if shown}<Preview id={shown} close={() => (shown = "")} />{/if}

<style>
  .view {
    overflow-y: auto;
  }
  .rows {
    flex: 1;
    min-height: 160px;
  }
  .main {
    max-width: 100%;
  }
  .name {
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .hidden {
    display: none;
  }
  .none {
    padding: 24px 16px;
  }
  .id {
    display: flex;
    justify-content: space-between;
    gap: 6px;
  }
  .id a {
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .id button {
    display: flex;
    align-items: center;
    padding: 0 4px;
    border: 0;
    background: none;
    color: var(--soft);
    opacity: 0;
    cursor: pointer;
  }
  .id:hover button {
    opacity: 1;
  }
  .ids {
    overflow-wrap: anywhere;
  }
</style>
