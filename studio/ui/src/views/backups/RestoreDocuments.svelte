<!--
  The part of the restore dialog that restores one document or one collection. Nothing is written
  until the user has seen a preview.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Difference from "../../components/Difference.svelte";
  import { post, send } from "../../lib/api";
  import { count, many } from "../../lib/format";
  import { elements, members, plain } from "../../lib/json";
  import { done, finished, problem } from "../../lib/notices.svelte";
  import { link } from "../../lib/router.svelte";
  import { current, databaseNamed, isOpen, server } from "../../lib/state.svelte";
  import { stored, type Stored } from "../document/stored";
  import type { Source } from "./points";
  import type { Plan, Started } from "./restore";

  let {
    from,
    original,
    what,
    plan = $bindable(),
  }: { from: Source; original: string; what: "document" | "collection"; plan?: Plan } = $props();

  const ROUTE = "admin/restore/documents";
  const NAMED = 5; // how many IDs the preview of a collection lists

  interface Preview {
    of: string; // the request that produced this preview, as JSON
    total: number;
    documents: { id: string; backup: Stored | null; current: Stored | null; isConflict: boolean; wasConflict: boolean }[];
  }

  const databases = $derived((server.databases ?? []).filter(isOpen).map((d) => d.Name));

  let name = $state("");
  let into = $state(untrack(() => (isOpen(databaseNamed(original)) ? databaseNamed(original)!.Name : databases[0]!)));
  let onlyMissing = $state(false);
  let answer = $state.raw<Preview>();

  const asked = $derived({ ...(what === "document" ? { Ids: [name] } : { Collection: name }), Into: into });
  const preview = $derived(answer?.of === JSON.stringify(asked) ? answer : undefined);

  const isConflict = $derived(what === "document" && preview?.documents[0]?.wasConflict);

  $effect(() => {
    plan =
      preview?.total && !isConflict
        ? {
            act:
              what === "document"
                ? "Restore document"
                : onlyMissing
                  ? "Restore missing documents"
                  : `Restore ${many(preview.total, "document")}`,
            ready: true,
            start,
          }
        : { act: what === "document" ? "Compare versions" : "Find documents", ready: name !== "", start: look };
  });

  // The response is not read with JSON.parse, which would round the numbers in documents.
  async function look(): Promise<undefined> {
    const of = JSON.stringify(asked);
    const all = members(await (await send("POST", ROUTE, { body: { ...from, ...asked, Preview: true } })).text());
    const version = (json = "null") => (json === "null" ? null : stored(json));
    const documents = elements(all.get("Documents")!)
      .map((d) => members(d))
      .map((d) => ({
        id: plain(d.get("Id")),
        backup: version(d.get("Backup")),
        current: version(d.get("Current")),
        isConflict: d.get("CurrentInConflict") === "true",
        wasConflict: d.get("BackupInConflict") === "true",
      }));
    answer = { of, total: Number(all.get("Total")), documents };
  }

  async function start(): Promise<Started> {
    const [called, database] = [name, into];
    const { OperationId } = await post(ROUTE, { body: { ...from, ...asked, OnlyMissing: onlyMissing } });
    const open =
      what === "document"
        ? { text: "Open document", to: link("document", { id: called }, database) }
        : { text: "Open collection", to: link("documents", { collection: called }, database) };
    const end = finished("", OperationId).then((r) => ({
      text: `${many(r.Restored, "document")} restored into ${database}.`,
      notes: [
        r.Unchanged && `Already the same as in the backup: ${count(r.Unchanged)}.`,
        r.Kept && `Left as they are, because they exist: ${count(r.Kept)}.`,
        r.Skipped && `Skipped, because they were in conflict or are the output of an index: ${count(r.Skipped)}.`,
        ...(r.Notes ?? []),
      ].filter(Boolean),
    }));
    end.then(
      ({ text }) => done(text, open),
      (e) => problem(e, `Restore of ${called}`),
    );
    return { operation: OperationId, end, open };
  }
</script>

<div class="fields">
  <label class="field">
    <span>{what === "document" ? "Document ID" : "Collection"}</span>
    <input class="input" autocomplete="off" spellcheck="false" list={what === "collection" ? "collections" : undefined} bind:value={name} />
  </label>
  <datalist id="collections">
    {#each Object.keys(current.collections) as c (c)}<option value={c}></option>{/each}
  </datalist>
  <label class="field">
    <span>Into database</span>
    <select class="input" bind:value={into}>
      {#each databases as d (d)}<option>{d}</option>{/each}
    </select>
  </label>
</div>
{#if what === "collection"}
  <label class="check"><input type="checkbox" bind:checked={onlyMissing} /> Only documents that don't exist now</label>
{/if}
{#if isConflict}
  <p class="warn" role="status">{name} was in conflict at this point, so it can't be restored. Choose another point.</p>
{:else if preview?.total === 0}
  <p class="warn" role="status">The backup has no {what} “{name}” at this point. If it was deleted, choose an earlier point.</p>
{:else if preview}
  {@const [first] = preview.documents}
  {#if what === "document" && first?.backup}
    <div class="versions">
      {#key preview}
        <Difference
          before={first.current?.text ?? ""}
          value={first.backup.text}
          labels={[first.current ? "Current" : first.isConflict ? "Current: in conflict" : "Current: doesn't exist", "In the backup"]}
        />
      {/key}
    </div>
  {:else}
    <p role="status">
      The backup has {many(preview.total, "document")} in {name}:
      <span class="soft">
        {preview.documents
          .slice(0, NAMED)
          .map((d) => d.id)
          .join(", ")}{preview.total > NAMED ? ", …" : ""}
      </span>
    </p>
  {/if}
  <p class="note">
    {onlyMissing ? "Documents that exist stay as they are." : "A version that is replaced is kept as a revision."} No document is deleted. Attachments,
    counters and time series come back, too.
  </p>
{/if}

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(220px, 100%), 1fr));
    gap: 10px 14px;
  }
  .versions {
    height: clamp(160px, 100vh - 560px, 420px);
    overflow: hidden;
    border: 1px solid var(--line);
    border-radius: var(--radius);
  }
  p {
    overflow-wrap: anywhere;
  }
  .note {
    padding: 9px 12px;
    border-radius: var(--radius);
    background: var(--page);
  }
</style>
