<!-- The documents of a collection, or all, as a table; the last written stand first. Another collection is another table. -->
<script lang="ts">
  import Columns3 from "@lucide/svelte/icons/columns-3";
  import Download from "@lucide/svelte/icons/download";
  import Eye from "@lucide/svelte/icons/eye";
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import Grid, { type Column } from "../../components/Grid.svelte";
  import Problem from "../../components/Problem.svelte";
  import { del, of, post } from "../../lib/api";
  import { many } from "../../lib/format";
  import { done, finished, problem } from "../../lib/notices.svelte";
  import { Pages } from "../../lib/pages.svelte";
  import { go, link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { recall, remember } from "../../lib/settings.svelte";
  import { current, refresh } from "../../lib/state.svelte";
  import ColumnChoice from "./Columns.svelte";
  import Export from "./Export.svelte";
  import Preview from "./Preview.svelte";
  import { isField, preview, query, standard, text, type Row } from "./table";

  const SELECTED_MOST = 10_000; // documents that one click may add

  const db = place.database; // another database is another view
  let { collection }: { collection: string } = $props(); // empty: all documents

  // svelte-ignore state_referenced_locally (another collection is another table)
  const setting = `columns/${db}/${collection}`;

  let chosen = $state.raw(recall<Column[] | null>(setting, null));
  let available = $state.raw<string[]>([]); // paths of the fields that documents have
  let first = $state.raw<Row>(); // tells which columns are figures
  const columns = $derived(chosen ?? standard(collection, available, first));

  const pages = new Pages<Row>(async (start, size, signal) => {
    // Contents are made of all fields, and so is the first choice of columns.
    const all = columns.some((c) => c.key === "@contents") || available.length === 0;
    const page = await preview(db, collection, all ? [] : columns.map((c) => c.key).filter(isField), start, size, signal);
    if (available.length === 0 && !signal.aborted) [available, first] = [page.available, page.rows[0]];
    return page;
  });
  $effect(() => () => pages.close());

  // What is written shows at once, unless the user reads further down: there rows would move away under their eyes.
  let atTop = true;
  let seen: number | undefined;
  $effect(() => {
    const etag: number | undefined = current.stats?.LastDocEtag;
    if (seen !== undefined && etag !== seen && atTop) pages.refresh();
    seen = etag;
  });

  function need(from: number, to: number) {
    atTop = from === 0;
    pages.need(from, to);
  }

  let selected = $state.raw(new Set<string>()); // ids
  let last = 0;

  async function toggle(i: number, through: boolean) {
    const one = pages.row(i);
    if (!one) return;
    const set = new Set(selected);
    if (!through) {
      if (!set.delete(one.id)) set.add(one.id);
    } else {
      const [from, to] = [Math.min(last, i), Math.min(Math.max(last, i) + 1, Math.min(last, i) + SELECTED_MOST)];
      const rows = Array.from({ length: to - from }, (_, k) => pages.row(from + k));
      const all = rows.every(Boolean) ? (rows as Row[]) : (await preview(db, collection, ["@id"], from, to - from)).rows;
      for (const row of all) set.add(row.id);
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
  let shown = $state(""); // id of the document in the preview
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

  async function sample() {
    try {
      await post(of(db, "studio/sample-data"));
      await changed("Sample data added.");
    } catch (e) {
      problem(e, "Couldn't add the sample data");
    }
  }
</script>

<div class="view">
  <div class="bar">
    {#if may("write")}<a class="button main" href={link("document", { new: collection || "@empty" })}>
        <Plus size={15} /> New document{collection ? ` in ${collection}` : ""}
      </a>{/if}
    <button class="button" onclick={() => (asking = "columns")}><Columns3 size={15} /> Columns</button>
    <button class="button" disabled={pages.count === 0} onclick={() => (asking = "export")}><Download size={15} /> Export</button>
    {#if selected.size > 0}
      <span class="push">{many(selected.size, "document")} selected</span>
      <button class="button" onclick={() => (selected = new Set())}>Clear</button>
      {#if may("write")}<button class="button danger" onclick={() => (asking = "delete")}>Delete</button>{/if}
    {:else if collection && pages.count > 0 && may("write")}
      <button class="button bare danger push" onclick={() => (asking = "delete all")}>Delete all</button>
    {/if}
  </div>
  {#if pages.failure}<Problem error={pages.failure} retry={pages.refresh} />{/if}
  {#if pages.known && pages.count === 0}
    <p class="none soft">
      {#if collection}
        No documents in {collection}.
      {:else if may("write")}
        This database is empty. Create a <a href={link("document", { new: "@empty" })}>document</a>{#if may("admin")},
          <a href={link("import")}>import a file</a>,{/if} or <button class="link" onclick={sample}>add the sample data</button>.
      {:else}
        This database is empty.
      {/if}
    </p>
  {/if}
  <div class="rows" class:hidden={pages.known && pages.count === 0}>
    <Grid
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

{#snippet cell(row: Row, column: Column)}
  {#if column.key === "@id"}
    <span class="id">
      <a href={link("document", { id: row.id })} tabindex="-1" title={row.id}>{row.id}</a>
      <button tabindex="-1" aria-label="Preview {row.id}" onclick={() => (shown = row.id)}><Eye size={14} /></button>
    </span>
  {:else if column.key === "@contents"}
    <span class="soft">{text(row, column.key)}</span>
  {:else}
    <span class:soft={row.values.get(column.key) === "null"}>{text(row, column.key)}</span>
  {/if}
{/snippet}

{#if asking === "columns"}
  <ColumnChoice {collection} {columns} {available} {choose} {close} />
{:else if asking === "export"}
  <Export {collection} total={pages.count} ids={[...selected]} columns={columns.map((c) => c.key)} {close} />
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
  .rows {
    flex: 1;
    min-height: 0;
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
