<!--
  Imports a dump, JSON or CSV file into the database. A dry run previews the result, and is repeated
  whenever an option changes.
-->
<script lang="ts">
  import Upload from "@lucide/svelte/icons/upload";

  import Editor from "../../components/Editor.svelte";
  import Names, { list, listed } from "../../components/Names.svelte";
  import Operation from "../../components/Operation.svelte";
  import Problem from "../../components/Problem.svelte";
  import { ApiError, get, messageOf, of } from "../../lib/api";
  import { bytes, count, many } from "../../lib/format";
  import { done, follow, isRunning, operations } from "../../lib/notices.svelte";
  import { figuresOf } from "../../lib/operations";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import { refresh } from "../../lib/state.svelte";
  import Preview from "./Preview.svelte";
  import { collectionOf, type DryRun, look, noChoices, queryOf, type Seen, send, typedByWholeFile, type Upload as Sent } from "./reading";
  import Reading from "./Reading.svelte";
  import Report from "./Report.svelte";
  import { kinds, type Told } from "./transfer";

  const KIND = "DatabaseImport";
  const TYPING_MS = 250;
  const WATCH_MS = 250;
  const FORMATS: Record<string, string> = { dump: "Dump", lines: "JSON Lines", array: "JSON array", document: "One document", csv: "CSV" };

  let file = $state.raw<File | null>(null);
  let over = $state(false); // a file is being dragged over the view
  let choices = $state({ ...noChoices(), collection: place.query.collection ?? "", id: place.query.id ?? "" });
  let tolerant = $state(false);
  let scripted = $state(false);
  let script = $state("");
  let checkAll = $state(false); // preview the whole file even if it is large
  let seen = $state.raw<Seen | null>(null);
  // The last report that contained documents. It is kept so that a wrong option does not remove the
  // controls for correcting it.
  let layout = $state.raw<DryRun>();
  let looking = $state(false);
  let looked: ReturnType<typeof look> | undefined;
  let busy = $state<"" | "types" | "import">("");
  let started = $state.raw<Sent | null>(null);
  let stopped = $state.raw<{ typed: Sent; mark: string; error: unknown; told?: Told } | null>(null);

  const kindList = $derived(place.query.kinds ?? "");
  const chosenKinds = $derived(listed(kindList));
  const database = $derived(place.database);
  const isDump = $derived(layout ? layout.Format === "dump" : /\.ravendbdump(\.\w+)?$/i.test(file?.name ?? ""));
  const isTable = $derived(layout ? layout.Format === "csv" : /\.(csv|tsv|tab|txt)(\.\w+)?$/i.test(file?.name ?? ""));
  const types = $derived(isDump ? chosenKinds.join(",") : "");
  const upload = $derived<Sent | null>(
    file && { database, file, query: { ...queryOf(file, choices), operateOnTypes: types }, script: scripted ? script : "" },
  );
  const operation = $derived(operations.list.find((o) => o.database === place.database && String(o.Id) === place.query.operation));
  const report = $derived<Told | null>(operation?.State.Result?.Items ? operation.State.Result : operation?.State.Progress);
  // no option has changed since the import started
  const current = $derived(upload !== null && started === upload);

  function take(files: FileList | null | undefined) {
    over = false;
    if (busy || !files?.[0]) return;
    const [before, next] = [file, files[0]];
    if (before && before.name !== next.name) {
      choices = { ...noChoices(), collection: choices.collection === collectionOf(before.name) ? "" : choices.collection };
    }
    choices.collection ||= collectionOf(next.name);
    [file, seen, layout, stopped, checkAll] = [next, null, undefined, null, false];
    setQuery({ operation: null });
  }

  $effect(() => {
    if (!upload) return;
    const [sent, whole, ending] = [upload, checkAll, new AbortController()];
    looking = true;
    looked = new Promise((typed) => setTimeout(typed, TYPING_MS)).then(() => look(sent, whole, ending.signal));
    void looked.then((result) => {
      if (ending.signal.aborted) return;
      [seen, looking] = [result, false];
      if (result.report?.Format && (!result.error || result.report.Preview)) layout = result.report;
    });
    return () => ending.abort();
  });

  let left = false; // the user has left the view, and the import continues
  $effect(() => () => (left = true));

  async function start() {
    const sent = upload!;
    [busy, started, stopped] = ["types", sent, null];
    setQuery({ operation: null });
    const { typed, report } = await looked!;
    await run(typed ?? (report?.Format === "csv" ? await typedByWholeFile(sent) : sent), "");
  }

  // run imports a file, starting at a resume marker. It keeps the last marker that the server
  // reported, which is the only way to resume if the server dies.
  async function run(typed: Sent, mark: string) {
    const { database, file } = typed;
    const to = link("documents", { collection: isDump ? "" : String(typed.query.collection) });
    let watching;
    [busy, stopped] = ["import", null];
    try {
      const { Id } = await get(of(database, "operations/next-operation-id"));
      if (!left) setQuery({ operation: Id, collection: isDump ? "" : choices.collection, id: isDump ? "" : choices.id });
      const resume = mark;
      watching = setInterval(async () => {
        await follow(place.database);
        mark = operations.list.find((o) => o.database === database && o.Id === Id)?.State.Progress?.Mark ?? mark;
      }, WATCH_MS);
      const result = await send<Told>(typed, { operationId: Id, size: file.size, resume }, { tolerant });
      const warnings = result.Warnings ? `, ${many(result.Warnings.length, "warning")}` : "";
      done(`Import of ${file.name}: ${figuresOf(KIND, result)}${warnings}.`, { text: "View documents", to });
    } catch (error) {
      const told = error instanceof ApiError ? error.body?.Import : undefined;
      stopped = { typed, error, told, mark: told?.Mark ?? mark };
    }
    clearInterval(watching);
    await follow(place.database);
    busy = "";
    void refresh();
  }

  // Closing the page would abort the upload, so ask first.
  $effect(() => {
    if (!busy) return;
    const hold = (event: BeforeUnloadEvent) => event.preventDefault();
    addEventListener("beforeunload", hold);
    return () => removeEventListener("beforeunload", hold);
  });
</script>

<div
  class="view"
  role="presentation"
  ondragover={(event) => {
    event.preventDefault();
    over = true;
  }}
  ondragleave={() => (over = false)}
  ondrop={(event) => {
    event.preventDefault();
    take(event.dataTransfer?.files);
  }}
>
  <div class="body">
    <div class="choices">
      <label class="file" class:over>
        <Upload size={20} />
        {#if file}
          <span><b>{file.name}</b> <span class="soft">{bytes(file.size)}</span></span>
          <span class="soft small">Choose another file</span>
        {:else}
          <span><b>Choose a file</b>, or drop it here</span>
          <span class="soft small">Rookery and RavenDB exports, JSON, JSON Lines or CSV, optionally compressed with gzip or zstd</span>
        {/if}
        <input
          type="file"
          aria-label="File"
          disabled={!!busy}
          onchange={(event) => {
            take(event.currentTarget.files);
            // lets the user choose the same file again after correcting it
            event.currentTarget.value = "";
          }}
        />
      </label>

      {#if file}
        <fieldset disabled={!!busy}>
          {#if isDump}
            <Names
              title="Include"
              all="Everything"
              names={kinds}
              chosen={chosenKinds}
              choose={(names) => setQuery({ kinds: list(names) })}
            />
          {:else}
            <Reading bind:choices report={layout} table={isTable} />
          {/if}
          <div class="switches">
            <label class="check"><input type="checkbox" bind:checked={tolerant} /> Skip invalid items and continue</label>
            {#if !isDump}
              <label class="check" title="Otherwise a row gets the same ID each time, so that importing again doubles nothing">
                <input type="checkbox" bind:checked={choices.newIDs} /> Generate new IDs each time
              </label>
            {/if}
            <label class="check"><input type="checkbox" bind:checked={scripted} /> Use transform script</label>
          </div>
          {#if scripted}
            <div class="script">
              <p class="soft small">In the script, <code>this</code> is the document. <code>throw 'skip'</code> skips it.</p>
              <div class="editor">
                <Editor label="Script" language="javascript" bind:value={script} hint="this.Imported = true;" />
              </div>
            </div>
          {/if}
          <div class="switches">
            <button class="button main" onclick={start}><Upload size={14} /> Import into {place.database}</button>
            <span class="soft small" role="status">
              {#if busy === "types"}Checking the whole file first…{:else if looking}Updating the preview…{/if}
            </span>
          </div>
        </fieldset>
      {/if}
      {#if stopped}
        {@const { typed, mark, told, error } = stopped}
        {@const items = parseInt(mark) || 0}
        <section class="card" aria-label="Interruption">
          <h2>{told ? "Import stopped" : "Import interrupted"}</h2>
          <p class="bad reason" role="alert">
            {error instanceof TypeError
              ? "The connection to the server was lost, or the file has changed since you chose it."
              : messageOf(error).split(" (everything before this point")[0]}
          </p>
          <p>
            {#if items}
              The file is imported up to item {count(items)}{told ? "" : ", and possibly further"}.
            {:else}
              {told || (error instanceof ApiError && error.status < 500)
                ? "Nothing was written."
                : "The first items may have been written."}
            {/if}
            {#if !typed.query.source}
              Rows without an ID are stored twice if they are imported again.
            {:else}
              {told?.ProblemCount ? "You can correct the file and choose it again" : "It is safe to resume or to start over"}: nothing is
              stored twice.
            {/if}
          </p>
          {#if told}<Report report={told} />{/if}
          {#if current}
            {@const invalid = !!told?.ProblemCount && !tolerant}
            <p>
              <button
                class="button"
                disabled={!!busy}
                onclick={() => {
                  tolerant ||= invalid;
                  void run(typed, items ? mark : "");
                }}
              >
                {invalid ? "Skip invalid items and resume" : "Resume import"}
              </button>
            </p>
          {/if}
        </section>
      {:else if operation}
        <section class="card" aria-label="Import">
          <Operation {operation} />
          {#if report?.Items}<Report {report} />{/if}
          {#if !isRunning(operation) && !file}
            <p class="soft small">
              {operation.State.Status === "Completed"
                ? "Choose a file to start another import."
                : "Choose the file again to finish the import. Rows that are already there are not stored twice."}
            </p>
          {/if}
        </section>
      {/if}
      {#if seen && !current}
        <section class="card" aria-label="Preview" aria-busy={looking}>
          <h2>Preview <span class="soft small">{FORMATS[seen.report?.Format ?? ""] ?? ""}</span></h2>
          <p class="soft small">
            Nothing is written until you import.
            {#if !seen.whole}
              This is the beginning of the file. <button class="link" onclick={() => (checkAll = true)}>Check the whole file</button>
            {/if}
          </p>
          {#if seen.error}<Problem error={seen.error} />{/if}
          {#if seen.report?.Items}<Report report={seen.report} />{/if}
        </section>
      {/if}
      {#if layout}<fieldset class="preview" disabled={!!busy}><Preview bind:choices report={layout} /></fieldset>{/if}
    </div>
  </div>
</div>

<style>
  .choices {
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
    border: 1px dashed var(--soft);
    border-radius: 8px;
    background: var(--surface);
    cursor: pointer;
    text-align: center;
  }
  .file:hover,
  .file.over {
    border-color: var(--accent);
    background: var(--hover);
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
    border: 1px solid var(--line);
  }
</style>
