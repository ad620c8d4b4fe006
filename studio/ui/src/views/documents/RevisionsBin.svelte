<!-- The revisions bin: deleted documents that still have revisions. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import Grid, { type Column } from "../../components/Grid.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { del, get, databasePath, post } from "../../lib/api";
  import { pluralize, formatTime } from "../../lib/format";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { PagedRows } from "../../lib/paged-rows.svelte";
  import { navigate, link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Metadata } from "../document/stored";

  const db = currentRoute.database;
  const columns: Column[] = [
    { key: "@id", title: "ID", width: 320 },
    { key: "@collection", title: "Collection", width: 180 },
    { key: "@last-modified", title: "Deleted", width: 180 },
  ];

  let selected = $state.raw(new Set<string>()); // document IDs
  let purging = $state(false); // the dialog that confirms the permanent deletion is open
  let busy = $state(false);
  // The server reports no total, so knownRows stands in for it: the number of rows seen so far,
  // plus one if the last page was full, so that scrolling to the end loads the next page.
  let knownRows = 0;

  const pages = new PagedRows<Metadata>(async (start, pageSize, signal) => {
    const { Results } = await get(databasePath(db, "revisions/bin"), { query: { start, pageSize }, signal });
    knownRows = Math.max(knownRows, start + Results.length + (Results.length === pageSize ? 1 : 0));
    return { rows: Results.map((r: { "@metadata": Metadata }) => r["@metadata"]), total: knownRows };
  });
  $effect(() => () => pages.close());

  function toggle(i: number) {
    const id = pages.row(i)?.["@id"];
    if (!id) return;
    const newSelection = new Set(selected);
    if (!newSelection.delete(id)) newSelection.add(id);
    selected = newSelection;
  }

  const open = (i: number) => {
    const row = pages.row(i);
    if (row) navigate(link("document", { id: row["@id"], tab: "revisions", revision: row["@change-vector"] }));
  };

  function afterChange(message: string) {
    notifySuccess(message);
    selected = new Set();
    knownRows = 0;
    pages.refresh();
  }

  // restore reverts each selected document to its last revision before the deletion.
  async function restore() {
    busy = true;
    try {
      const IdToChangeVector: Record<string, string> = {};
      for (const id of selected) {
        const { Results } = await get(databasePath(db, "revisions"), { query: { id, metadataOnly: true } });
        const revisions: Metadata[] = Results.map((r: { "@metadata": Metadata }) => r["@metadata"]);
        const lastBeforeDeletion = revisions.find((metadata) => !metadata["@flags"]?.includes("DeleteRevision"));
        if (!lastBeforeDeletion) throw new Error(`No revision of ${id} from before its deletion exists.`);
        IdToChangeVector[id] = lastBeforeDeletion["@change-vector"];
      }
      await post(databasePath(db, "revisions/revert/docs"), { body: { IdToChangeVector } });
      afterChange(`${pluralize(selected.size, "document")} restored.`);
    } catch (e) {
      notifyError(e, "Couldn't restore the documents");
    }
    busy = false;
  }

  async function purge() {
    await del(databasePath(db, "admin/revisions"), { body: { DocumentIds: [...selected] } });
    afterChange(`Revisions of ${pluralize(selected.size, "document")} deleted.`);
  }
</script>

<div class="view">
  {#if may("write")}<div class="toolbar">
      <button class="button" disabled={selected.size === 0 || busy} onclick={restore}>Restore</button>
      {#if may("admin")}<button class="button danger" disabled={selected.size === 0 || busy} onclick={() => (purging = true)}>
          Delete permanently
        </button>{/if}
      <span class="muted">{selected.size > 0 ? `${pluralize(selected.size, "document")} selected` : ""}</span>
    </div>{/if}
  {#if pages.failure}<ErrorMessage error={pages.failure} retry={pages.refresh} />{/if}
  {#if pages.loaded && pages.count === 0}<p class="muted">The revisions bin is empty.</p>{/if}
  <div class="rows" hidden={pages.loaded && pages.count === 0}>
    <Grid
      label="Deleted documents"
      {columns}
      count={pages.count}
      row={pages.row}
      onVisibleRange={pages.setVisibleRange}
      {cell}
      {open}
      toggle={may("write") ? toggle : undefined}
      selected={may("write") ? (i) => selected.has(pages.row(i)?.["@id"] ?? "") : undefined}
    />
  </div>
</div>

{#snippet cell(metadata: Metadata, column: Column)}
  {#if column.key === "@id"}
    <a href={link("document", { id: metadata["@id"], tab: "revisions", revision: metadata["@change-vector"] })} tabindex="-1">
      {metadata["@id"]}
    </a>
  {:else}
    {column.key === "@collection" ? (metadata["@collection"] ?? "@empty") : formatTime(metadata["@last-modified"])}
  {/if}
{/snippet}

{#if purging}
  <Confirm
    title="Delete the revisions of {pluralize(selected.size, 'document')}?"
    confirmLabel="Delete permanently"
    onConfirm={purge}
    close={() => (purging = false)}
  >
    <p>You can recover these documents only from an export or a backup.</p>
  </Confirm>
{/if}

<style>
  .rows {
    flex: 1;
    min-height: 0;
  }
  p {
    padding: 24px 16px;
  }
  .rows[hidden] {
    display: none;
  }
</style>
