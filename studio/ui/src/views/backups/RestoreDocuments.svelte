<!--
  The part of the restore dialog that restores one document or one collection. Nothing is written
  until the user has seen a preview.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import DiffView from "../../components/DiffView.svelte";
  import { post, send } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { rawElements, rawProperties, displayValue } from "../../lib/json";
  import { notifySuccess, waitForOperation, notifyError } from "../../lib/notifications.svelte";
  import { link } from "../../lib/router.svelte";
  import { currentDatabase, findDatabase, isOpen, server } from "../../lib/state.svelte";
  import { parseDocument, type StoredDocument } from "../document/stored";
  import type { BackupSource } from "./points";
  import type { RestorePlan, StartedRestore } from "./restore";

  // source identifies the backups and the restore point, as properties of the request. originalName
  // is the database to restore into by default. This component sets plan, which determines what the
  // submit button of RestoreDialog does: load a preview first, and then start the restore.
  let {
    source,
    originalName,
    scope,
    plan = $bindable(),
  }: { source: BackupSource; originalName: string; scope: "document" | "collection"; plan?: RestorePlan } = $props();

  const ROUTE = "admin/restore/documents";
  const LISTED_IDS_MAX = 5; // how many IDs the preview of a collection lists

  interface Preview {
    request: string; // the request that produced this preview, as JSON
    total: number;
    // backup and current are the versions in the backup and in the database, or null if there is
    // none. isConflict means that the document is in conflict now, and wasConflict that it was at
    // the restore point.
    documents: { id: string; backup: StoredDocument | null; current: StoredDocument | null; isConflict: boolean; wasConflict: boolean }[];
  }

  const databases = $derived((server.databases ?? []).filter(isOpen).map((d) => d.Name));

  let name = $state(""); // the document ID or the collection name, depending on `scope`
  let targetDatabase = $state(untrack(() => (isOpen(findDatabase(originalName)) ? findDatabase(originalName)!.Name : databases[0]!)));
  let onlyMissing = $state(false);
  let lastPreview = $state.raw<Preview>();

  const request = $derived({ ...(scope === "document" ? { Ids: [name] } : { Collection: name }), Into: targetDatabase });
  // preview is lastPreview, unless the user has changed the request since.
  const preview = $derived(lastPreview?.request === JSON.stringify(request) ? lastPreview : undefined);

  const wasConflict = $derived(scope === "document" && preview?.documents[0]?.wasConflict);

  $effect(() => {
    plan =
      preview?.total && !wasConflict
        ? {
            submitLabel:
              scope === "document"
                ? "Restore document"
                : onlyMissing
                  ? "Restore missing documents"
                  : `Restore ${pluralize(preview.total, "document")}`,
            ready: true,
            start,
          }
        : { submitLabel: scope === "document" ? "Compare versions" : "Find documents", ready: name !== "", start: loadPreview };
  });

  // The response is not read with JSON.parse, which would round the numbers in documents.
  async function loadPreview(): Promise<undefined> {
    const requestKey = JSON.stringify(request);
    const response = rawProperties(await (await send("POST", ROUTE, { body: { ...source, ...request, Preview: true } })).text());
    const parseVersion = (json = "null") => (json === "null" ? null : parseDocument(json));
    const documents = rawElements(response.get("Documents")!)
      .map((d) => rawProperties(d))
      .map((d) => ({
        id: displayValue(d.get("Id")),
        backup: parseVersion(d.get("Backup")),
        current: parseVersion(d.get("Current")),
        isConflict: d.get("CurrentInConflict") === "true",
        wasConflict: d.get("BackupInConflict") === "true",
      }));
    lastPreview = { request: requestKey, total: Number(response.get("Total")), documents };
  }

  async function start(): Promise<StartedRestore> {
    const [restoredName, database] = [name, targetDatabase];
    const { OperationId } = await post(ROUTE, { body: { ...source, ...request, OnlyMissing: onlyMissing } });
    const resultLink =
      scope === "document"
        ? { text: "Open document", to: link("document", { id: restoredName }, database) }
        : { text: "Open collection", to: link("documents", { collection: restoredName }, database) };
    const completion = waitForOperation("", OperationId).then((result) => ({
      text: `${pluralize(result.Restored, "document")} restored into ${database}.`,
      notes: [
        result.Unchanged && `Already the same as in the backup: ${formatCount(result.Unchanged)}.`,
        result.Kept && `Left as they are, because they exist: ${formatCount(result.Kept)}.`,
        result.Skipped && `Skipped, because they were in conflict or are the output of an index: ${formatCount(result.Skipped)}.`,
        ...(result.Notes ?? []),
      ].filter(Boolean),
    }));
    completion.then(
      ({ text }) => notifySuccess(text, resultLink),
      (e) => notifyError(e, `Restore of ${restoredName}`),
    );
    return { operationId: OperationId, completion, resultLink };
  }
</script>

<div class="fields">
  <label class="field">
    <span>{scope === "document" ? "Document ID" : "Collection"}</span>
    <input
      class="input"
      autocomplete="off"
      spellcheck="false"
      list={scope === "collection" ? "collections" : undefined}
      bind:value={name}
    />
  </label>
  <datalist id="collections">
    {#each Object.keys(currentDatabase.collections) as c (c)}<option value={c}></option>{/each}
  </datalist>
  <label class="field">
    <span>Into database</span>
    <select class="input" bind:value={targetDatabase}>
      {#each databases as d (d)}<option>{d}</option>{/each}
    </select>
  </label>
</div>
{#if scope === "collection"}
  <label class="checkbox-label"><input type="checkbox" bind:checked={onlyMissing} /> Only documents that don't exist now</label>
{/if}
{#if wasConflict}
  <p class="warning" role="status">{name} was in conflict at this point, so it can't be restored. Choose another point.</p>
{:else if preview?.total === 0}
  <p class="warning" role="status">The backup has no {scope} “{name}” at this point. If it was deleted, choose an earlier point.</p>
{:else if preview}
  {const [first] = $derived(preview.documents)}
  {#if scope === "document" && first?.backup}
    <div class="versions">
      {#key preview}
        <DiffView
          before={first.current?.text ?? ""}
          value={first.backup.text}
          labels={[first.current ? "Current" : first.isConflict ? "Current: in conflict" : "Current: doesn't exist", "In the backup"]}
        />
      {/key}
    </div>
  {:else}
    <p role="status">
      The backup has {pluralize(preview.total, "document")} in {name}:
      <span class="muted">
        {preview.documents
          .slice(0, LISTED_IDS_MAX)
          .map((d) => d.id)
          .join(", ")}{preview.total > LISTED_IDS_MAX ? ", …" : ""}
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
    border: 1px solid var(--border);
    border-radius: var(--radius);
  }
  p {
    overflow-wrap: anywhere;
  }
  .note {
    padding: 9px 12px;
    border-radius: var(--radius);
    background: var(--page-bg);
  }
</style>
