<!--
  A dialog that exports the selected documents or the whole collection. The server streams the file;
  the Studio only starts the download.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { apiUrl, databasePath } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { currentRoute } from "../../lib/router.svelte";
  import { spreadsheetParams } from "../../lib/spreadsheet";
  import { documentsQuery } from "./table";

  let {
    collection,
    total,
    ids,
    columns,
    close,
  }: {
    collection: string;
    total: number; // the number of documents in the collection
    ids: string[]; // the IDs of the selected documents
    columns: string[]; // the paths of the visible columns
    close: () => void;
  } = $props();

  // svelte-ignore state_referenced_locally (a selection, if any, is the default)
  let onlySelected = $state(ids.length > 0);
  // "spreadsheet" is CSV that is adapted to spreadsheet programs. "csv" keeps the values exact, so
  // that the file can be imported again.
  let format = $state<"spreadsheet" | "csv" | "json" | "jsonl">("spreadsheet");
  const extension = $derived(format === "spreadsheet" ? "csv" : format);
  let onlyVisible = $state(true); // export only the visible columns

  // The built-in columns whose field name in the export differs from their key in the table. Size
  // and Contents map to undefined, because they exist only in the table and are not exported.
  const CSV_NAMES: Record<string, string | undefined> = {
    "@last-modified": "@metadata.@last-modified",
    "@size": undefined,
    "@contents": undefined,
  };

  function submit() {
    const link = document.createElement("a");
    link.href = apiUrl(databasePath(currentRoute.database, "streams/queries"), {
      query: documentsQuery(collection, onlySelected ? ids : []),
      allowHints: true,
      ...{ spreadsheet: spreadsheetParams, csv: { format: "csv" }, json: { format: "array" }, jsonl: { format: "lines" } }[format],
      field:
        extension === "csv" && onlyVisible
          ? columns.map((path) => (path in CSV_NAMES ? CSV_NAMES[path] : path)).filter((path) => path !== undefined)
          : [],
    }).href;
    link.download = `${collection || currentRoute.database}.${extension}`;
    link.click();
    close();
  }
</script>

<Dialog title="Export" {close} {submit}>
  {#if ids.length > 0}
    <fieldset>
      <legend>Documents</legend>
      <label class="checkbox-label">
        <input type="radio" bind:group={onlySelected} value={true} />
        {pluralize(ids.length, "selected document")}
      </label>
      <label class="checkbox-label">
        <input type="radio" bind:group={onlySelected} value={false} /> All {formatCount(total)} documents
      </label>
    </fieldset>
  {/if}
  <fieldset>
    <legend>Format</legend>
    <label class="checkbox-label"><input type="radio" bind:group={format} value="spreadsheet" /> CSV for spreadsheets</label>
    <label class="checkbox-label"><input type="radio" bind:group={format} value="csv" /> Exact CSV, to import again</label>
    <label class="checkbox-label"><input type="radio" bind:group={format} value="json" /> JSON</label>
    <label class="checkbox-label"><input type="radio" bind:group={format} value="jsonl" /> JSON Lines</label>
  </fieldset>
  {#if extension === "csv"}
    <fieldset>
      <legend>Columns</legend>
      <label class="checkbox-label"><input type="radio" bind:group={onlyVisible} value={true} /> Visible columns</label>
      <label class="checkbox-label"><input type="radio" bind:group={onlyVisible} value={false} /> All fields</label>
    </fieldset>
  {/if}
  {#snippet actions()}
    <button type="button" class="button" onclick={close}>Cancel</button>
    <button type="submit" class="button primary">Export</button>
  {/snippet}
</Dialog>

<style>
  fieldset {
    display: grid;
    gap: 4px;
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0 0 4px;
    font-weight: 550;
  }
</style>
