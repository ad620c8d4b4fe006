<!--
  A table of the results of a query or an index test. The columns are the fields of the first rows.
  A double click on a whole document navigates to it; on any other row, it shows the row's JSON in a
  dialog.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import Editor from "../../components/Editor.svelte";
  import Grid, { type Column } from "../../components/Grid.svelte";
  import { abbreviate, formatJson, isNumber } from "../../lib/json";
  import { navigate, link, currentRoute } from "../../lib/router.svelte";
  import { References } from "../documents/references.svelte";
  import CellValue from "../documents/CellValue.svelte";
  import DocumentLink from "../documents/DocumentLink.svelte";
  import { CHAR_WIDTH, idWidth } from "../documents/table";
  import type { Row } from "./run.svelte";

  let {
    sampleRows,
    count,
    row,
    onVisibleRange,
    columnFilter = "",
    isRanked = false,
  }: {
    sampleRows: Row[]; // some rows, from which the columns are derived
    count: number;
    row: (i: number) => Row | undefined;
    onVisibleRange?: (from: number, to: number) => void; // see Grid
    columnFilter?: string; // comma-separated substrings of the column names to show
    isRanked?: boolean; // the query ranks its results, so their scores get a column
  } = $props();

  const SAMPLE_ROWS = 100; // how many rows determine the columns

  // The widths of the columns that the user has resized.
  let widths = $state<Record<string, number>>({});
  let openRow = $state.raw<Row | null>(null);

  // references finds out which cell values are IDs of existing documents, to show them as links.
  const references = new References(currentRoute.database);
  $effect(() => references.close);

  const columns = $derived.by((): Column[] => {
    const rows = sampleRows.slice(0, SAMPLE_ROWS);
    const maxLengths = new Map<string, number>();
    for (const row of rows) {
      for (const [key, value] of row.values) {
        if (key !== "@metadata") maxLengths.set(key, Math.max(maxLengths.get(key) ?? key.length, abbreviate(value, 40).length));
      }
    }
    const parts = columnFilter
      .toLowerCase()
      .split(",")
      .map((part) => part.trim())
      .filter(Boolean);
    const matching = [...maxLengths].filter(([key]) => parts.length === 0 || parts.some((part) => key.toLowerCase().includes(part)));
    const list = matching.map(([key, length]) => ({
      key,
      title: key,
      width: widths[key] ?? Math.round(Math.min(300, Math.max(70, length * CHAR_WIDTH + 24))),
      number: rows.every(({ values }) => (values.get(key) ?? "null") === "null" || isNumber(values.get(key))),
    }));
    if (isRanked && rows.some((row) => row.score !== undefined)) {
      list.unshift({ key: "@index-score", title: "Score", width: widths["@index-score"] ?? 90, number: true });
    }
    if (!rows.some((row) => row.id)) return list;
    return [{ key: "@id", title: "ID", width: widths["@id"] ?? Math.max(150, ...rows.map((row) => idWidth(row.id))) }, ...list];
  });

  function open(i: number) {
    const selected = row(i);
    if (selected?.isDocument) navigate(link("document", { id: selected.id }));
    else if (selected) openRow = selected;
  }
</script>

<Grid label="Results" {columns} {count} {row} {onVisibleRange} {open} resize={(column, width) => (widths[column.key] = width)}>
  {#snippet cell(row: Row, column, _, active)}
    {#if column.key === "@id"}
      <DocumentLink id={row.id} />
    {:else if column.key === "@index-score"}
      {row.score?.toFixed(4)}
    {:else}
      <CellValue value={row.values.get(column.key)} rowId={row.id} {references} {active} />
    {/if}
  {/snippet}
</Grid>

{#if openRow}
  <Dialog title="Row" width={760} close={() => (openRow = null)}>
    <div class="row"><Editor label="Row as JSON" language="json" readonly value={formatJson(openRow.text)} /></div>
  </Dialog>
{/if}

<style>
  .row {
    height: 60vh;
  }
</style>
