<!-- The entries of one time series: a chart of the latest entries, and a table of all of them. -->
<script lang="ts">
  import Chart from "../../components/Chart.svelte";
  import Confirm from "../../components/Confirm.svelte";
  import Grid, { type Column } from "../../components/Grid.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, isAborted, databasePath, post } from "../../lib/api";
  import { formatCount, pluralize, formatTime } from "../../lib/format";
  import { PagedRows } from "../../lib/paged-rows.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";
  import EntryDialog, { type Entry } from "./EntryDialog.svelte";

  // name is the name of the time series, and total is its number of entries.
  let { draft, name, total }: { draft: Draft; name: string; total: number } = $props();

  // Range is an inclusive time range. For a single entry, From equals To.
  interface Range {
    From: string;
    To: string;
  }

  const CHART_ENTRIES_MAX = 2000; // the chart shows this many of the latest entries
  const LISTED_RANGES_MAX = 8; // how many ranges the delete confirmation lists
  // The CSS variables for the colors of the chart's lines.
  const COLORS = ["--accent", "--success", "--syntax-number", "--error", "--syntax-keyword", "--warning"];

  // svelte-ignore state_referenced_locally (the view is recreated for another document)
  const path = databasePath(draft.db, "timeseries");
  let chartEntries = $state.raw<Entry[]>([]);
  let failure = $state<unknown>(null);
  let deleting = $state(false); // the dialog that confirms the deletion is open
  let editing = $state.raw<Entry | null>(null);
  let selected = $state.raw<Range[]>([]);
  let lastToggled = 0; // the index of the last toggled row

  // Entries are stored oldest first, but the table shows the newest first.
  const pages = new PagedRows<Entry>(async (start, size, signal) => {
    const end = total - start;
    const begin = Math.max(0, end - size);
    const query = { docId: draft.id, name, start: begin, pageSize: end - begin };
    const { Entries } = end > 0 ? await get(path, { query, signal }) : { Entries: [] };
    return { rows: Entries.reverse(), total };
  });

  $effect(() => {
    void [draft.changeCount, total]; // reload when the time series changes
    const controller = new AbortController();
    const query = { docId: draft.id, name, start: Math.max(0, total - CHART_ENTRIES_MAX), pageSize: CHART_ENTRIES_MAX };
    get(path, { query, signal: controller.signal }).then(
      ({ Entries }) => (chartEntries = Entries),
      (e) => isAborted(e) || (failure = e),
    );
    pages.refresh();
    return () => controller.abort();
  });
  $effect(() => () => pages.close());

  // An entry can have several values. The chart has one line for each position in Values, as far as
  // there are colors.
  const valueCount = $derived(Math.max(1, ...chartEntries.map((e) => e.Values.length)));
  const lines = $derived(
    Array.from({ length: Math.min(valueCount, COLORS.length) }, (_, i) => ({
      name: valueCount === 1 ? name : `Value ${i + 1}`,
      color: COLORS[i]!,
    })),
  );
  // The chart's data: the times in Unix seconds, then the values of each line. A value that is
  // missing or not a finite number is null.
  const data = $derived([
    chartEntries.map((e) => new Date(e.Timestamp).getTime() / 1000),
    ...lines.map((_, i) => chartEntries.map((e) => (typeof e.Values[i] === "number" ? (e.Values[i] as number) : null))),
  ]);
  const columns: Column[] = [
    { key: "time", title: "Time", width: 165 },
    { key: "values", title: "Values", width: 145 },
    { key: "tag", title: "Tag", width: 80, fills: true },
  ];

  // containsRow returns a predicate that reports whether a range contains the entry in row i. The
  // server's timestamps all have the same format, so they can be compared as strings.
  const containsRow = (i: number) => (range: Range) => {
    const at = pages.row(i)?.Timestamp ?? "";
    return range.From <= at && at <= range.To;
  };

  // toggle selects row i, or deselects the range that contains it. With extendRange, it selects all
  // rows from the last toggled row to i.
  function toggle(i: number, extendRange: boolean) {
    const [entry, other] = [pages.row(i), pages.row(extendRange ? lastToggled : i)];
    if (!entry || !other) return;
    const [From, To] = [entry.Timestamp, other.Timestamp].sort() as [string, string];
    if (extendRange) selected = [...selected.filter((r) => r.From < From || r.To > To), { From, To }];
    else selected = selected.some(containsRow(i)) ? selected.filter((r) => !containsRow(i)(r)) : [...selected, { From, To }];
    lastToggled = i;
  }

  const isSingleEntry = $derived(selected.length === 1 && selected[0]!.From === selected[0]!.To);
  // The entries of an incremental time series, whose name starts with "INC:", are sums. A rollup,
  // whose name contains "@", is aggregated from another series. The Studio offers no editing for
  // either.
  const isEditable = $derived(!/^INC:/i.test(name) && !name.includes("@"));
  const formatRange = ({ From, To }: Range) => (From === To ? formatTime(From) : `${formatTime(From)} to ${formatTime(To)}`);

  async function editSelected() {
    const at = selected[0]!.From;
    const { Entries } = await get(path, { query: { docId: draft.id, name, from: at, to: at } });
    editing = Entries[0] ?? null;
  }

  async function remove() {
    await post(path, { query: { docId: draft.id }, body: { Name: name, Deletes: selected } });
    selected = [];
    draft.scheduleReload();
  }
</script>

{#if failure}<ErrorMessage error={failure} />{/if}
{#if chartEntries.length > 1}
  <div class="chart"><Chart label="Time series {name}" {lines} {data} height={170} /></div>
  {#if total > CHART_ENTRIES_MAX}<p class="muted small">Latest {formatCount(CHART_ENTRIES_MAX)} of {formatCount(total)} entries</p>{/if}
{/if}
{#if selected.length > 0}
  <p class="selected">
    {selected.every((r) => r.From === r.To) ? pluralize(selected.length, "entry", "entries") : selected.map(formatRange).join(", ")} selected
    <span>
      {#if isSingleEntry && isEditable}<button class="button" onclick={editSelected}>Edit</button>{/if}
      <button class="button danger" onclick={() => (deleting = true)}>Delete</button>
    </span>
  </p>
{/if}
<div class="entries">
  <Grid
    label="Entries of {name}"
    {columns}
    count={pages.loaded ? pages.count : total}
    row={pages.row}
    onVisibleRange={pages.setVisibleRange}
    {cell}
    toggle={may("write") ? toggle : undefined}
    open={isEditable && may("write") ? (i) => (editing = pages.row(i) ?? null) : undefined}
    selected={may("write") ? (i) => selected.some(containsRow(i)) : undefined}
  />
</div>

{#snippet cell(entry: Entry, column: Column)}
  {column.key === "time" ? formatTime(entry.Timestamp) : column.key === "tag" ? (entry.Tag ?? "") : entry.Values.join(", ")}
{/snippet}

{#if deleting}
  <Confirm title="Delete entries from {name}?" confirmLabel="Delete" onConfirm={remove} close={() => (deleting = false)}>
    <ul>
      {#each selected.slice(0, LISTED_RANGES_MAX) as range (range.From)}<li>{formatRange(range)}</li>{/each}
      {#if selected.length > LISTED_RANGES_MAX}<li>and {formatCount(selected.length - LISTED_RANGES_MAX)} more</li>{/if}
    </ul>
  </Confirm>
{/if}
{#if editing}<EntryDialog {draft} series={name} entry={editing} close={() => (editing = null)} />{/if}

<style>
  .chart {
    padding: 0 8px;
  }
  p {
    padding: 4px 12px;
  }
  ul {
    margin: 0;
    padding-left: 18px;
  }
  .selected {
    display: flex;
    gap: 8px;
    align-items: center;
    justify-content: space-between;
  }
  .entries {
    flex: 1;
    min-height: 160px;
    border-top: 1px solid var(--border);
  }
</style>
