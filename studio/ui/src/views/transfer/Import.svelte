<!--
  Imports a file into the database. A dry run previews the result, and is repeated
  whenever an option changes.
-->
<script lang="ts">
  import Upload from "@lucide/svelte/icons/upload";

  import Editor from "../../components/Editor.svelte";
  import CheckboxList, { formatNameList, parseNameList } from "../../components/CheckboxList.svelte";
  import OperationStatus from "../../components/OperationStatus.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { ApiError, get, errorMessage, databasePath } from "../../lib/api";
  import { formatBytes, formatCount, pluralize } from "../../lib/format";
  import { notifySuccess, watchOperations, isRunning, operations } from "../../lib/notifications.svelte";
  import { describeReport } from "../../lib/operations";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { refreshState } from "../../lib/state.svelte";
  import ImportPreview from "./ImportPreview.svelte";
  import {
    collectionFromFileName,
    type DryRun,
    previewImport,
    defaultOptions,
    toImportQuery,
    type PreviewResult,
    sendImport,
    inferColumnTypes,
    type Upload as UploadRequest,
  } from "./import";
  import ParseOptions from "./ParseOptions.svelte";
  import TransferReportView from "./TransferReportView.svelte";
  import { itemTypeOptions, type TransferReport } from "./transfer";

  const OPERATION_KIND = "DatabaseImport";
  const DEBOUNCE_MS = 250;
  const PROGRESS_POLL_MS = 250;
  const FORMATS: Record<string, string> = {
    dump: "Dump",
    lines: "JSON Lines",
    array: "JSON array",
    document: "One document",
    csv: "CSV",
    xlsx: "Excel workbook",
    bson: "BSON",
  };

  let file = $state.raw<File | null>(null);
  let dragOver = $state(false); // a file is being dragged over the view
  let options = $state({ ...defaultOptions(), collection: currentRoute.query.collection ?? "", id: currentRoute.query.id ?? "" });
  let skipInvalid = $state(false);
  let useScript = $state(false);
  let script = $state("");
  let previewWholeFile = $state(false); // preview the whole file even if it is large
  let preview = $state.raw<PreviewResult | null>(null);
  // The last report of a dry run that recognized the format, and either succeeded or has documents
  // to show. The option controls are built from it, so that a wrong option, which makes the dry run
  // fail, does not remove the controls for correcting that option.
  let lastValidReport = $state.raw<DryRun>();
  let previewing = $state(false);
  let previewPromise: ReturnType<typeof previewImport> | undefined;
  // busy is "types" from the click on Import until the column types of a CSV file are known, and
  // "import" during the import itself.
  let busy = $state<"" | "types" | "import">("");
  let startedUpload = $state.raw<UploadRequest | null>(null); // upload, when the last import started
  // interruption describes an import that failed, with all that is needed to resume it. typedUpload
  // is the upload with the inferred column types (see withTypes in import.ts). marker has the form
  // "ITEMS:OFFSET", and so starts with the number of items that the server has processed. report is
  // missing unless the server sent one with its error.
  let interruption = $state.raw<{ typedUpload: UploadRequest; marker: string; error: unknown; report?: TransferReport } | null>(null);

  const itemTypesParam = $derived(currentRoute.query.kinds ?? "");
  const selectedItemTypes = $derived(parseNameList(itemTypesParam));
  const database = $derived(currentRoute.database);
  const isDump = $derived(lastValidReport ? lastValidReport.Format === "dump" : /\.ravendbdump(\.\w+)?$/i.test(file?.name ?? ""));
  const isCsv = $derived(lastValidReport ? lastValidReport.Format === "csv" : /\.(csv|tsv|tab|txt)(\.\w+)?$/i.test(file?.name ?? ""));
  const itemTypes = $derived(isDump ? selectedItemTypes.join(",") : "");
  const upload = $derived<UploadRequest | null>(
    file && { database, file, query: { ...toImportQuery(file, options), operateOnTypes: itemTypes }, script: useScript ? script : "" },
  );
  const operation = $derived(
    operations.list.find((o) => o.database === currentRoute.database && String(o.Id) === currentRoute.query.operation),
  );
  // The report of the operation in the URL: its result if there is one, and otherwise its progress.
  const report = $derived<TransferReport | null>(operation?.State.Result?.Items ? operation.State.Result : operation?.State.Progress);
  // isUnchanged is true if an import was started, and neither the file nor an option in upload has
  // changed since.
  const isUnchanged = $derived(upload !== null && startedUpload === upload);

  // selectFile uses the first of files. A file with a different name resets the options, except for
  // a collection name that was not derived from the name of the previous file.
  function selectFile(files: FileList | null | undefined) {
    dragOver = false;
    if (busy || !files?.[0]) return;
    const [previous, next] = [file, files[0]];
    if (previous && previous.name !== next.name) {
      options = { ...defaultOptions(), collection: options.collection === collectionFromFileName(previous.name) ? "" : options.collection };
    }
    options.collection ||= collectionFromFileName(next.name);
    [file, preview, lastValidReport, interruption, previewWholeFile] = [next, null, undefined, null, false];
    setQuery({ operation: null });
  }

  // Repeat the dry run shortly after each change of the file or an option.
  $effect(() => {
    if (!upload) return;
    const [currentUpload, readWholeFile, controller] = [upload, previewWholeFile, new AbortController()];
    previewing = true;
    previewPromise = new Promise((resolve) => setTimeout(resolve, DEBOUNCE_MS)).then(() =>
      previewImport(currentUpload, readWholeFile, controller.signal),
    );
    void previewPromise.then((result) => {
      if (controller.signal.aborted) return;
      [preview, previewing] = [result, false];
      if (result.report?.Format && (!result.error || result.report.Preview)) lastValidReport = result.report;
    });
    return () => controller.abort();
  });

  // destroyed is true once the user has left the view. A running import continues, but must no
  // longer change the URL.
  let destroyed = false;
  $effect(() => () => (destroyed = true));

  // start imports the file from its beginning. If the preview has read the whole file, the column
  // types are known already. Otherwise a CSV file is first read once to infer them.
  async function start() {
    const currentUpload = upload!;
    [busy, startedUpload, interruption] = ["types", currentUpload, null];
    setQuery({ operation: null });
    const { typedUpload, report } = await previewPromise!;
    await run(typedUpload ?? (report?.Format === "csv" ? await inferColumnTypes(currentUpload) : currentUpload), "");
  }

  // run imports a file, starting at a resume marker, or at the beginning if marker is "".
  // Meanwhile, it polls the import's progress and keeps the last marker. If the server dies, there
  // is no final report, and the import can be resumed only from that marker.
  async function run(typedUpload: UploadRequest, marker: string) {
    const { database, file } = typedUpload;
    // The link of the notification.
    const to = link("documents", { collection: isDump ? "" : String(typedUpload.query.collection) });
    let progressTimer;
    [busy, interruption] = ["import", null];
    try {
      const { Id } = await get(databasePath(database, "operations/next-operation-id"));
      if (!destroyed) setQuery({ operation: Id, collection: isDump ? "" : options.collection, id: isDump ? "" : options.id });
      const resume = marker;
      progressTimer = setInterval(async () => {
        await watchOperations(currentRoute.database);
        marker = operations.list.find((o) => o.database === database && o.Id === Id)?.State.Progress?.Mark ?? marker;
      }, PROGRESS_POLL_MS);
      const result = await sendImport<TransferReport>(typedUpload, { operationId: Id, size: file.size, resume }, { skipInvalid });
      const warnings = result.Warnings ? `, ${pluralize(result.Warnings.length, "warning")}` : "";
      notifySuccess(`Import of ${file.name}: ${describeReport(OPERATION_KIND, result)}${warnings}.`, { text: "View documents", to });
    } catch (error) {
      // If the server itself stops an import, its error includes the report up to that point.
      const stopReport = error instanceof ApiError ? error.body?.Import : undefined;
      interruption = { typedUpload, error, report: stopReport, marker: stopReport?.Mark ?? marker };
    }
    clearInterval(progressTimer);
    await watchOperations(currentRoute.database);
    busy = "";
    void refreshState();
  }

  // Closing the page would abort the upload, so ask first.
  $effect(() => {
    if (!busy) return;
    const preventUnload = (event: BeforeUnloadEvent) => event.preventDefault();
    addEventListener("beforeunload", preventUnload);
    return () => removeEventListener("beforeunload", preventUnload);
  });
</script>

<div
  class="view"
  role="presentation"
  ondragover={(event) => {
    event.preventDefault();
    dragOver = true;
  }}
  ondragleave={() => (dragOver = false)}
  ondrop={(event) => {
    event.preventDefault();
    selectFile(event.dataTransfer?.files);
  }}
>
  <div class="body">
    <div class="options">
      <label class={["file", { "drag-over": dragOver }]}>
        <Upload size={20} />
        {#if file}
          <span><b>{file.name}</b> <span class="muted">{formatBytes(file.size)}</span></span>
          <span class="muted small">Choose another file</span>
        {:else}
          <span><b>Choose a file</b>, or drop it here</span>
          <span class="muted small">Rookery and RavenDB exports, JSON, JSON Lines, CSV, Excel or mongodump; also with gzip or zstd</span>
        {/if}
        <input
          type="file"
          aria-label="File"
          disabled={!!busy}
          onchange={(event) => {
            selectFile(event.currentTarget.files);
            // lets the user choose the same file again after correcting it
            event.currentTarget.value = "";
          }}
        />
      </label>

      {#if file}
        <fieldset disabled={!!busy}>
          {#if isDump}
            <CheckboxList
              title="Include"
              allLabel="Everything"
              names={itemTypeOptions}
              selected={selectedItemTypes}
              onChange={(names) => setQuery({ kinds: formatNameList(names) })}
            />
          {:else}
            <ParseOptions bind:options report={lastValidReport} {isCsv} />
          {/if}
          <div class="switches">
            <label class="checkbox-label"><input type="checkbox" bind:checked={skipInvalid} /> Skip invalid items and continue</label>
            {#if !isDump}
              <label
                class="checkbox-label"
                title="Otherwise a row gets the same ID each time, so that importing again creates no duplicates"
              >
                <input type="checkbox" bind:checked={options.newIDs} /> Generate new IDs each time
              </label>
            {/if}
            <label class="checkbox-label"><input type="checkbox" bind:checked={useScript} /> Use transform script</label>
          </div>
          {#if useScript}
            <div class="script">
              <p class="muted small">In the script, <code>this</code> is the document. <code>throw 'skip'</code> skips it.</p>
              <div class="editor">
                <Editor label="Script" language="javascript" bind:value={script} hint="this.Imported = true;" />
              </div>
            </div>
          {/if}
          <div class="switches">
            <button class="button primary" onclick={start}><Upload size={14} /> Import into {currentRoute.database}</button>
            <span class="muted small" role="status">
              {#if busy === "types"}Checking the whole file first…{:else if previewing}Updating the preview…{/if}
            </span>
          </div>
        </fieldset>
      {/if}
      {#if interruption}
        {const { typedUpload, marker, report: stopReport, error } = $derived(interruption)}
        {const importedCount = $derived(parseInt(marker) || 0)}
        {const isDamaged = $derived(stopReport?.Message === "The file is damaged.")}
        <section class="card" aria-label="Interruption">
          <h2>{stopReport ? "Import stopped" : "Import interrupted"}</h2>
          <!--
            fetch throws a TypeError if it cannot send the request. The server's own error ends with
            advice on resuming through the API (transfer.ResumeAdvice), which is cut off here.
          -->
          <p class="error reason" role="alert">
            {error instanceof TypeError
              ? "The connection to the server was lost, or the file has changed since you chose it."
              : errorMessage(error).split(" (everything before this point")[0]}
          </p>
          <p hidden={isDamaged}>
            {#if importedCount}
              The file is imported up to item {formatCount(importedCount)}{stopReport ? "" : ", and possibly further"}.
            {:else}
              {stopReport || (error instanceof ApiError && error.status < 500)
                ? "Nothing was written."
                : "The first items may have been written."}
            {/if}
            {#if !typedUpload.query.source}
              Rows without an ID are stored twice if they are imported again.
            {:else}
              {stopReport?.ProblemCount ? "You can correct the file and choose it again" : "It is safe to resume or to start over"}: nothing
              is stored twice.
            {/if}
          </p>
          {#if stopReport}<TransferReportView report={stopReport} />{/if}
          {#if isUnchanged && !isDamaged}
            {const shouldSkipInvalid = $derived(!!stopReport?.ProblemCount && !skipInvalid)}
            <p>
              <button
                class="button"
                disabled={!!busy}
                onclick={() => {
                  skipInvalid ||= shouldSkipInvalid;
                  void run(typedUpload, importedCount ? marker : "");
                }}
              >
                {shouldSkipInvalid ? "Skip invalid items and resume" : "Resume import"}
              </button>
            </p>
          {/if}
        </section>
      {:else if operation}
        <section class="card" aria-label="Import">
          <OperationStatus {operation} />
          {#if report?.Items}<TransferReportView {report} />{/if}
          {#if !isRunning(operation) && !file}
            <p class="muted small">
              {operation.State.Status === "Completed"
                ? "Choose a file to start another import."
                : "Choose the file again to finish the import. Rows that are already there are not stored twice."}
            </p>
          {/if}
        </section>
      {/if}
      {#if preview && !isUnchanged}
        <section class="card" aria-label="Preview" aria-busy={previewing}>
          <h2>Preview <span class="muted small">{FORMATS[preview.report?.Format ?? ""] ?? ""}</span></h2>
          <p class="muted small">
            Nothing is written until you import.
            {#if !preview.isComplete}
              This is the beginning of the file. <button class="link" onclick={() => (previewWholeFile = true)}>
                Check the whole file
              </button>
            {/if}
          </p>
          {#if preview.error}<ErrorMessage error={preview.error} />{/if}
          {#if preview.report?.Items}<TransferReportView report={preview.report} />{/if}
        </section>
      {/if}
      {#if lastValidReport}<fieldset class="preview" disabled={!!busy}>
          <ImportPreview bind:options report={lastValidReport} />
        </fieldset>{/if}
    </div>
  </div>
</div>

<style>
  .options {
    display: grid;
    gap: 18px;
    grid-template-columns: minmax(0, 1fr);
    max-width: 1080px;
  }
  .file {
    position: relative;
    display: grid;
    gap: 4px;
    justify-items: center;
    padding: 24px;
    border: 1px dashed var(--muted);
    border-radius: 8px;
    background: var(--surface);
    cursor: pointer;
    text-align: center;
  }
  .file:hover,
  .file.drag-over {
    border-color: var(--accent);
    background: var(--hover-bg);
  }
  .file input {
    position: absolute;
    inset: 0;
    opacity: 0;
    cursor: pointer;
  }
  .file:focus-within {
    outline: 2px solid var(--accent);
  }
  fieldset {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 16px;
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  .preview {
    gap: 10px;
  }
  .switches {
    display: flex;
    flex-wrap: wrap;
    gap: 8px 24px;
    align-items: center;
  }
  .reason,
  .file {
    overflow-wrap: anywhere;
  }
  section {
    grid-template-columns: minmax(0, 1fr);
  }
  .script,
  section {
    display: grid;
    gap: 8px;
    min-width: 0;
  }
  .editor {
    height: 140px;
    border: 1px solid var(--border);
  }
</style>
