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
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { isQueryable } from "../../editor/rql-names";
  import { del, databasePath, post } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { notifySuccess, waitForOperation } from "../../lib/notifications.svelte";
  import { PagedRows } from "../../lib/paged-rows.svelte";
  import { navigate, link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { loadPreference, savePreference } from "../../lib/preferences.svelte";
  import { currentDatabase, refreshState } from "../../lib/state.svelte";
  import ActiveFilters from "./ActiveFilters.svelte";
  import ColumnsDialog from "./ColumnsDialog.svelte";
  import DeleteAllDialog from "./DeleteAllDialog.svelte";
  import EmptyDatabase from "./EmptyDatabase.svelte";
  import ExportDialog from "./ExportDialog.svelte";
  import { METADATA_COLUMNS, buildQuery, parseFilter, serializeFilter } from "./filter";
  import FilterForm from "./FilterForm.svelte";
  import DocumentPreview from "./DocumentPreview.svelte";
  import { References } from "./references.svelte";
  import { Search } from "./search.svelte";
  import { createColumn, isField, loadPreview, documentsQuery, defaultColumns, cellText, type Row } from "./table";
  import CellValue from "./CellValue.svelte";
  import DocumentLink from "./DocumentLink.svelte";

  const RANGE_SELECT_MAX = 10_000; // the most documents that one Shift-click can select
  const STALE_POLL_MS = 1000; // polling interval while the index is stale

  const db = currentRoute.database; // constant, because switching databases recreates the view
  let { collection }: { collection: string } = $props(); // an empty collection means all documents

  // svelte-ignore state_referenced_locally (the table is recreated for another collection)
  const preferenceKey = `columns/${db}/${collection}`;

  // The columns that the user has chosen, or null for the default columns.
  let customColumns = $state.raw(loadPreference<Column[] | null>(preferenceKey, null));
  let available = $state.raw<string[]>([]); // the field paths found in the documents
  let firstRow = $state.raw<Row>(); // a sample that shows which fields are numbers or nested

  const filter = $derived(currentRoute.query.filter ?? "");
  const parsedFilter = $derived(parseFilter(filter));
  const conditions = $derived(parsedFilter ?? []);
  const sortKey = $derived(isQueryable(currentRoute.query.sort ?? "") ? currentRoute.query.sort! : "");
  const descending = $derived(currentRoute.query.desc !== undefined);
  const order = $derived(sortKey ? { key: sortKey, descending } : undefined);
  // search runs the query for the filter and the sort order. It is null if there is neither.
  const search = $derived(conditions.length > 0 || order ? new Search(db, collection, buildQuery(collection, conditions, order)) : null);

  // baseColumns are the chosen or default columns. `columns` also includes the fields used for
  // filtering or sorting, unless they are inside arrays. It inserts them after the first column.
  const baseColumns = $derived(customColumns ?? defaultColumns(collection, available, firstRow));
  const columns = $derived.by(() => {
    const used = new Set([...conditions.map((c) => c.path), sortKey].filter((path) => path && !path.includes("[]")));
    const extraColumns = [...used].filter((path) => !baseColumns.some((c) => c.key === path)).map((path) => createColumn(path, firstRow));
    return [...baseColumns.slice(0, 1), ...extraColumns, ...baseColumns.slice(1)].map((c) => ({
      ...c,
      sortable: isField(c.key) ? isQueryable(c.key) : METADATA_COLUMNS.has(c.key),
    }));
  });

  // load returns a page of rows: from activeSearch if the table is filtered or sorted, and
  // otherwise from the collection's preview. The first load requests a preview even if there is a
  // search, because the preview reports which fields the documents have.
  async function load(activeSearch: Search | null, start: number, size: number, signal: AbortSignal) {
    const isFirstLoad = available.length === 0;
    const fields = () => columns.map((c) => c.key).filter(isField);
    // The Contents column needs all fields, and so does the choice of default columns.
    const needsAllFields = columns.some((c) => c.key === "@contents");
    if (activeSearch && !isFirstLoad) return activeSearch.loadRows(fields(), needsAllFields, start, size, signal);
    const page = await loadPreview(
      db,
      collection,
      needsAllFields || (isFirstLoad && !customColumns) ? [] : fields(),
      activeSearch ? 0 : start,
      size,
      signal,
    );
    if (isFirstLoad && !signal.aborted) [available, firstRow] = [page.available, page.rows[0]];
    return activeSearch ? activeSearch.loadRows(fields(), needsAllFields, start, size, signal) : page;
  }

  const pages = $derived.by(() => {
    const activeSearch = search;
    return new PagedRows<Row>((start, size, signal) => load(activeSearch, start, size, signal));
  });

  let selected = $state.raw(new Set<string>()); // document IDs
  let lastToggled = 0; // the index of the row at which a Shift-click starts its range

  let grid: Grid<Row>;
  // A change of the filter or the sort order replaces `pages`. The table then starts over.
  $effect.pre(() => {
    const currentPages = pages;
    untrack(() => {
      grid?.scrollToTop();
      // clear the selection, so that documents hidden by a filter cannot be deleted
      [selected, lastToggled] = [new Set(), 0];
    });
    return () => currentPages.close();
  });

  const references = new References(db);
  $effect(() => references.close);

  // New writes appear at once, unless the user has scrolled down, where they would shift the
  // visible rows.
  let atTop = true;
  let lastEtag: number | undefined; // the database's last etag, which changes with each write
  $effect(() => {
    const etag: number | undefined = currentDatabase.stats?.LastDocEtag;
    untrack(() => {
      if (lastEtag === undefined || etag === lastEtag) return;
      references.recheck();
      if (atTop && !search?.isLoading) pages.refresh();
    });
    lastEtag = etag;
  });
  // A stale index returns more results as it catches up, even without new writes.
  $effect(() => {
    if (!search?.isStale) return;
    const timer = setInterval(() => atTop && !search?.isLoading && pages.refresh(), STALE_POLL_MS);
    return () => clearInterval(timer);
  });

  // sort cycles through ascending, descending and unsorted.
  function sort({ key }: Column) {
    const isSame = key === sortKey;
    setQuery({ sort: isSame && descending ? null : key, desc: isSame && !descending });
  }

  let filtering = $state(false); // FilterForm is open
  let filterButton: HTMLButtonElement;

  function onVisibleRange(from: number, to: number) {
    atTop = from === 0;
    pages.setVisibleRange(from, to);
  }

  // toggle selects or deselects row i. With extendRange, it selects all rows from lastToggled to i,
  // and requests their IDs from the server unless all of these rows are loaded.
  async function toggle(i: number, extendRange: boolean) {
    const toggledRow = pages.row(i);
    if (!toggledRow) return;
    const newSelection = new Set(selected);
    if (!extendRange) {
      if (!newSelection.delete(toggledRow.id)) newSelection.add(toggledRow.id);
    } else {
      const [from, to] = [Math.min(lastToggled, i), Math.min(Math.max(lastToggled, i) + 1, Math.min(lastToggled, i) + RANGE_SELECT_MAX)];
      const rows = Array.from({ length: to - from }, (_, k) => pages.row(from + k));
      const ids = rows.every(Boolean)
        ? rows.map((row) => row!.id)
        : search
          ? await search.ids(from, to - from)
          : (await loadPreview(db, collection, ["@id"], from, to - from)).rows.map((row) => row.id);
      for (const id of ids) newSelection.add(id);
    }
    lastToggled = i;
    selected = newSelection;
  }

  function setColumns(columns: Column[] | null) {
    customColumns = columns;
    savePreference(preferenceKey, columns);
    pages.refresh();
  }

  function resize(column: Column, width: number) {
    customColumns = columns.map((c) => (c.key === column.key ? { ...c, width } : c));
    savePreference(preferenceKey, customColumns);
  }

  const open = (i: number) => {
    const row = pages.row(i);
    if (row) navigate(link("document", { id: row.id }));
  };

  let dialog = $state<"" | "columns" | "export" | "delete" | "delete all">("");
  let previewId = $state(""); // the ID of the document in the preview dialog
  const close = () => (dialog = "");

  async function afterDelete(message: string) {
    notifySuccess(message);
    selected = new Set();
    pages.refresh();
    await refreshState();
  }

  async function remove() {
    const ids = [...selected];
    await post(databasePath(db, "bulk_docs"), { body: { Commands: ids.map((Id) => ({ Type: "DELETE", Id, ChangeVector: null })) } });
    await afterDelete(`${pluralize(ids.length, "document")} deleted.`);
  }

  async function removeAll() {
    const { OperationId } = await del(databasePath(db, "queries"), { body: { Query: documentsQuery(collection) } });
    await waitForOperation(db, OperationId);
    await afterDelete(`All documents in ${collection} deleted.`);
  }

  const isFiltered = $derived(conditions.length > 0);
  const isEmpty = $derived(pages.loaded && pages.count === 0);
  // The number of documents in the collection, or in the database, regardless of the filter.
  const total = $derived(
    !isFiltered ? pages.count : ((collection ? currentDatabase.collections[collection] : currentDatabase.stats?.CountOfDocuments) ?? 0),
  );
</script>

<div class="view">
  <div class="toolbar">
    {#if may("write")}<a class="button primary" href={link("document", { new: collection || "@empty" })}>
        <Plus size={15} /> <span class="name">New document{collection ? ` in ${collection}` : ""}</span>
      </a>{/if}
    <button class="button" aria-expanded={filtering} bind:this={filterButton} onclick={() => (filtering = !filtering)}>
      <Funnel size={15} /> Filter
    </button>
    <button class="button" onclick={() => (dialog = "columns")}><Columns3 size={15} /> Columns</button>
    {#if collection}<a class="button" href={link("schema", { collection })}>View schema</a>{/if}
    {#if isFiltered && selected.size === 0}
      <a class="button" href={link("query", search!.query)} title="The Query page downloads the results of this filter">
        <Download size={15} /> Export results
      </a>
    {:else}
      <button class="button" disabled={pages.count === 0} onclick={() => (dialog = "export")}><Download size={15} /> Export</button>
    {/if}
    {#if selected.size > 0}
      <span class="ml-auto">{pluralize(selected.size, "document")} selected</span>
      <button class="button" onclick={() => (selected = new Set())}>Clear</button>
      {#if may("write")}<button class="button danger" onclick={() => (dialog = "delete")}>Delete</button>{/if}
    {:else if collection && pages.count > 0 && !search && may("write")}
      <button class="button ghost danger ml-auto" onclick={() => (dialog = "delete all")}>Delete all</button>
    {/if}
  </div>
  {#if filtering}
    <FilterForm
      {collection}
      {available}
      add={(condition) => setQuery({ filter: serializeFilter([...conditions, condition]) })}
      close={() => ((filtering = false), filterButton.focus())}
    />
  {/if}
  {#if !parsedFilter}<ErrorMessage error="The filter in this link is not valid, so the documents are not filtered." />{/if}
  {#if search}
    <ActiveFilters
      {search}
      {conditions}
      {order}
      total={pages.count}
      onIndexConfirmed={pages.refresh}
      onRemove={() => filterButton.focus()}
    />
  {/if}
  {#if pages.failure}<ErrorMessage error={pages.failure} retry={pages.refresh} />{/if}
  {#if isEmpty && !search?.documentsToIndex && !(search?.createsIndex && !search.index)}
    {#if isFiltered || search?.isStale}
      <p class="empty-state muted">No documents match{search?.isStale ? " so far" : ""}.</p>
    {:else if collection}
      <p class="empty-state muted">No documents in {collection}.</p>
    {:else}
      <EmptyDatabase onSampleAdded={pages.refresh} />
    {/if}
  {/if}
  <div class={["rows", { hidden: isEmpty }]}>
    <Grid
      bind:this={grid}
      {order}
      {sort}
      label={collection || "All documents"}
      {columns}
      count={pages.count}
      row={pages.row}
      {onVisibleRange}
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
      <DocumentLink id={row.id} />
      <button tabindex="-1" aria-label="Preview {row.id}" onclick={() => (previewId = row.id)}><Eye size={14} /></button>
    </span>
  {:else if column.key === "@contents"}
    <span class="muted">{cellText(row, column.key)}</span>
  {:else if isField(column.key)}
    <CellValue value={row.values.get(column.key)} rowId={row.id} {references} {active} />
  {:else}
    {cellText(row, column.key)}
  {/if}
{/snippet}

{#if dialog === "columns"}
  <ColumnsDialog {collection} columns={baseColumns} {available} onApply={setColumns} {close} />
{:else if dialog === "export"}
  <ExportDialog {collection} {total} ids={[...selected]} columns={columns.map((c) => c.key)} {close} />
{:else if dialog === "delete"}
  <Confirm title="Delete {pluralize(selected.size, 'document')}?" confirmLabel="Delete" onConfirm={remove} {close}>
    <p class="ids">{[...selected].slice(0, 5).join(", ")}{selected.size > 5 ? ` and ${selected.size - 5} more` : ""}</p>
  </Confirm>
{:else if dialog === "delete all"}
  <DeleteAllDialog {db} {collection} onConfirm={removeAll} {close} />
{/if}
{#if previewId}<DocumentPreview id={previewId} close={() => (previewId = "")} />{/if}

<style>
  .view {
    overflow-y: auto;
  }
  .rows {
    flex: 1;
    min-height: 160px;
  }
  .primary {
    max-width: 100%;
  }
  .name {
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .hidden {
    display: none;
  }
  .empty-state {
    padding: 24px 16px;
  }
  .id {
    display: flex;
    justify-content: space-between;
    gap: 6px;
  }
  .id button {
    display: flex;
    align-items: center;
    padding: 0 4px;
    border: 0;
    background: none;
    color: var(--muted);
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
