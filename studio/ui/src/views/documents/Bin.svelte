<!-- The revisions bin: deleted documents that still have revisions. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import Grid, { type Column } from "../../components/Grid.svelte";
  import Problem from "../../components/Problem.svelte";
  import { del, get, of, post } from "../../lib/api";
  import { many, time } from "../../lib/format";
  import { done, problem } from "../../lib/notices.svelte";
  import { Pages } from "../../lib/pages.svelte";
  import { go, link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Metadata } from "../document/stored";

  const db = place.database;
  const columns: Column[] = [
    { key: "@id", title: "ID", width: 320 },
    { key: "@collection", title: "Collection", width: 180 },
    { key: "@last-modified", title: "Deleted", width: 180 },
  ];

  let selected = $state.raw(new Set<string>()); // document IDs
  let purging = $state(false);
  let busy = $state(false);
  let end = 0; // the number of rows seen so far; the server reports no total

  const pages = new Pages<Metadata>(async (start, pageSize, signal) => {
    const { Results } = await get(of(db, "revisions/bin"), { query: { start, pageSize }, signal });
    end = Math.max(end, start + Results.length + (Results.length === pageSize ? 1 : 0));
    return { rows: Results.map((r: { "@metadata": Metadata }) => r["@metadata"]), total: end };
  });
  $effect(() => () => pages.close());

  function toggle(i: number) {
    const id = pages.row(i)?.["@id"];
    if (!id) return;
    const set = new Set(selected);
    if (!set.delete(id)) set.add(id);
    selected = set;
  }

  const open = (i: number) => {
    const row = pages.row(i);
    if (row) go(link("document", { id: row["@id"], tab: "revisions", revision: row["@change-vector"] }));
  };

  function changed(what: string) {
    done(what);
    selected = new Set();
    end = 0;
    pages.refresh();
  }

  // restore reverts each selected document to its last revision before the deletion.
  async function restore() {
    busy = true;
    try {
      const IdToChangeVector: Record<string, string> = {};
      for (const id of selected) {
        const { Results } = await get(of(db, "revisions"), { query: { id, metadataOnly: true } });
        const states: Metadata[] = Results.map((r: { "@metadata": Metadata }) => r["@metadata"]);
        const living = states.find((m) => !m["@flags"]?.includes("DeleteRevision"));
        if (!living) throw new Error(`No revision of ${id} from before its deletion exists.`);
        IdToChangeVector[id] = living["@change-vector"];
      }
      await post(of(db, "revisions/revert/docs"), { body: { IdToChangeVector } });
      changed(`${many(selected.size, "document")} restored.`);
    } catch (e) {
      problem(e, "Couldn't restore the documents");
    }
    busy = false;
  }

  async function purge() {
    await del(of(db, "admin/revisions"), { body: { DocumentIds: [...selected] } });
    changed(`Revisions of ${many(selected.size, "document")} deleted.`);
  }
</script>

<div class="view">
  {#if may("write")}<div class="bar">
      <button class="button" disabled={selected.size === 0 || busy} onclick={restore}>Restore</button>
      {#if may("admin")}<button class="button danger" disabled={selected.size === 0 || busy} onclick={() => (purging = true)}>
          Delete permanently
        </button>{/if}
      <span class="soft">{selected.size > 0 ? `${many(selected.size, "document")} selected` : ""}</span>
    </div>{/if}
  {#if pages.failure}<Problem error={pages.failure} retry={pages.refresh} />{/if}
  {#if pages.known && pages.count === 0}<p class="soft">The revisions bin is empty.</p>{/if}
  <div class="rows" hidden={pages.known && pages.count === 0}>
    <Grid
      label="Deleted documents"
      {columns}
      count={pages.count}
      row={pages.row}
      need={pages.need}
      {cell}
      {open}
      toggle={may("write") ? toggle : undefined}
      selected={may("write") ? (i) => selected.has(pages.row(i)?.["@id"] ?? "") : undefined}
    />
  </div>
</div>

{#snippet cell(m: Metadata, column: Column)}
  {#if column.key === "@id"}
    <a href={link("document", { id: m["@id"], tab: "revisions", revision: m["@change-vector"] })} tabindex="-1">{m["@id"]}</a>
  {:else}
    {column.key === "@collection" ? (m["@collection"] ?? "@empty") : time(m["@last-modified"])}
  {/if}
{/snippet}

{#if purging}
  <Confirm
    title="Delete the revisions of {many(selected.size, 'document')}?"
    act="Delete permanently"
    yes={purge}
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
