<!--
  Exports all or part of the database to a file. The server streams the response, and the browser
  saves it as it arrives.
-->
<script lang="ts">
  import Download from "@lucide/svelte/icons/download";

  import Editor from "../../components/Editor.svelte";
  import CheckboxList, { formatNameList, parseNameList } from "../../components/CheckboxList.svelte";
  import OperationStatus from "../../components/OperationStatus.svelte";
  import { apiUrl, get, databasePath } from "../../lib/api";
  import { formatCount } from "../../lib/format";
  import { notifySuccess, waitForOperation, operations, notifyError } from "../../lib/notifications.svelte";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { spreadsheetParams } from "../../lib/spreadsheet";
  import { currentDatabase } from "../../lib/state.svelte";
  import { itemTypeOptions } from "./transfer";

  // The name of a format is sent as the parameter "format", except for "spreadsheet", which is CSV
  // with the options in spreadsheetParams.
  const formats = [
    { name: "dump", title: "Full export (.ravendbdump)", extension: "ravendbdump" },
    { name: "lines", title: "Documents as JSON Lines", extension: "jsonl" },
    { name: "spreadsheet", title: "Documents as CSV for spreadsheets", extension: "csv" },
    { name: "csv", title: "Documents as exact CSV, to import again", extension: "csv" },
  ];

  const format = $derived(formats.find((f) => f.name === currentRoute.query.format) ?? formats[0]!);
  // An empty selection means all item types, or all collections.
  const selectedItemTypes = $derived(parseNameList(currentRoute.query.kinds));
  const selectedCollections = $derived(parseNameList(currentRoute.query.collections));
  let script = $state(currentRoute.query.script ?? "");
  let useScript = $state(currentRoute.query.script !== undefined);

  const collections = $derived(
    Object.entries(currentDatabase.collections)
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([name, n]) => ({ name, title: `${name} (${formatCount(n)})` })),
  );
  const recentExports = $derived(
    operations.list.filter((o) => o.database === currentRoute.database && o.Kind === "DatabaseExport").slice(0, 3),
  );

  // start lets the browser download the export by clicking a link. The page cannot observe such a
  // download, so start() first obtains an operation ID, passes it in the link, and waits for that
  // operation to end.
  async function start() {
    const { database } = currentRoute;
    setQuery({ script });
    try {
      const { Id } = await get(databasePath(database, "operations/next-operation-id"));
      const link = document.createElement("a");
      link.href = apiUrl(databasePath(database, "smuggler/export"), {
        operationId: Id,
        ...(format.name === "spreadsheet" ? spreadsheetParams : { format: format.name }),
        collections: selectedCollections,
        operateOnTypes: format.name === "dump" ? selectedItemTypes.join(",") : "",
        options: useScript && script.trim() ? JSON.stringify({ TransformScript: script }) : "",
      }).href;
      link.download = `${database}.${format.extension}`;
      link.click();
      await waitForOperation(database, Id);
      notifySuccess(`Export of ${database} completed.`);
    } catch (e) {
      notifyError(e, "Export");
    }
  }
</script>

<div class="view">
  <div class="toolbar">
    <button class="button primary" onclick={start}><Download size={14} /> Export</button>
    <span class="muted">Exports the database as it is when you start.</span>
  </div>
  <div class="body">
    <div class="options">
      <fieldset>
        <legend>Format</legend>
        {#each formats as f (f.name)}
          <label class="checkbox-label">
            <input type="radio" name="form" checked={f === format} onchange={() => setQuery({ format: f.name })} />
            {f.title}
          </label>
        {/each}
      </fieldset>
      {#if format.name === "dump"}
        <CheckboxList
          title="Include"
          allLabel="Everything"
          names={itemTypeOptions}
          selected={selectedItemTypes}
          onChange={(names) => setQuery({ kinds: formatNameList(names) })}
        />
      {/if}
      <CheckboxList
        title="Collections"
        allLabel="All collections"
        names={collections}
        selected={selectedCollections}
        onChange={(names) => setQuery({ collections: formatNameList(names) })}
      />
      <div class="script">
        <label class="checkbox-label"><input type="checkbox" bind:checked={useScript} /> <b>Use transform script</b></label>
        {#if useScript}
          <p class="muted small">In the script, <code>this</code> is the document. <code>throw 'skip'</code> skips it.</p>
          <div class="editor">
            <Editor
              label="Script"
              language="javascript"
              bind:value={script}
              hint={"delete this.Password; if (this.Hidden) throw 'skip';"}
            />
          </div>
        {/if}
      </div>
    </div>
    {#if recentExports.length}
      <section aria-label="Exports" class="card">
        {#each recentExports as operation (operation.Id)}<OperationStatus {operation} />{/each}
      </section>
    {/if}
  </div>
</div>

<style>
  .body {
    display: grid;
    grid-template-columns: minmax(0, 790px) minmax(240px, 340px);
    gap: 24px;
    align-content: start;
  }
  .options {
    display: grid;
    gap: 22px;
    min-width: 0;
  }
  fieldset {
    display: grid;
    gap: 6px;
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0 0 6px;
    font-weight: 550;
  }
  .script {
    display: grid;
    gap: 6px;
  }
  .editor {
    height: 160px;
    border: 1px solid var(--border);
  }
  section {
    display: grid;
    gap: 14px;
    align-self: start;
  }
  @media (max-width: 1000px) {
    .body {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
