<!-- The entries of one time series: a chart of the latest entries, and a table of all of them. -->
<script lang="ts">
  import Chart from "../../components/Chart.svelte";
  import Confirm from "../../components/Confirm.svelte";
  import Grid, { type Column } from "../../components/Grid.svelte";
  import Problem from "../../components/Problem.svelte";
  import { get, isAborted, of, post } from "../../lib/api";
  import { count, many, time } from "../../lib/format";
  import { Pages } from "../../lib/pages.svelte";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";
  import NewEntry, { type Entry } from "./NewEntry.svelte";

  let { draft, name, total }: { draft: Draft; name: string; total: number } = $props();

  // Range is an inclusive time range. For a single entry, From equals To.
  interface Range {
    From: string;
    To: string;
  }

  const DRAWN = 2000; // the chart shows this many of the latest entries
  const LISTED = 8; // how many ranges the delete confirmation lists
  const COLOURS = ["--accent", "--good", "--number", "--bad", "--key", "--warn"];

  // svelte-ignore state_referenced_locally (the view is recreated for another document)
  const path = of(draft.db, "timeseries");
  let drawn = $state.raw<Entry[]>([]);
  let failure = $state<unknown>(null);
  let deleting = $state(false);
  let changing = $state.raw<Entry | null>(null);
  let selected = $state.raw<Range[]>([]);
  let last = 0; // the index of the last toggled row

  // Entries are stored oldest first, but the table shows the newest first.
  const pages = new Pages<Entry>(async (start, size, signal) => {
    const end = total - start;
    const begin = Math.max(0, end - size);
    const query = { docId: draft.id, name, start: begin, pageSize: end - begin };
    const { Entries } = end > 0 ? await get(path, { query, signal }) : { Entries: [] };
    return { rows: Entries.reverse(), total };
  });

  $effect(() => {
    void [draft.beat, total];
    const stop = new AbortController();
    const query = { docId: draft.id, name, start: Math.max(0, total - DRAWN), pageSize: DRAWN };
    get(path, { query, signal: stop.signal }).then(
      ({ Entries }) => (drawn = Entries),
      (e) => isAborted(e) || (failure = e),
    );
    pages.refresh();
    return () => stop.abort();
  });
  $effect(() => () => pages.close());

  const width = $derived(Math.max(1, ...drawn.map((e) => e.Values.length)));
  const lines = $derived(
    Array.from({ length: Math.min(width, COLOURS.length) }, (_, i) => ({
      name: width === 1 ? name : `Value ${i + 1}`,
      colour: COLOURS[i]!,
    })),
  );
  const data = $derived([
    drawn.map((e) => new Date(e.Timestamp).getTime() / 1000),
    ...lines.map((_, i) => drawn.map((e) => (typeof e.Values[i] === "number" ? (e.Values[i] as number) : null))),
  ]);
  const columns: Column[] = [
    { key: "time", title: "Time", width: 165 },
    { key: "values", title: "Values", width: 145 },
    { key: "tag", title: "Tag", width: 80, fills: true },
  ];

  const has = (i: number) => (range: Range) => {
    const at = pages.row(i)?.Timestamp ?? "";
    return range.From <= at && at <= range.To;
  };

  // toggle selects row i, or deselects the range that contains it. With extendRange, it selects all
  // rows from the last toggled row to i.
  function toggle(i: number, through: boolean) {
    const [one, other] = [pages.row(i), pages.row(through ? last : i)];
    if (!one || !other) return;
    const [From, To] = [one.Timestamp, other.Timestamp].sort() as [string, string];
    if (through) selected = [...selected.filter((r) => r.From < From || r.To > To), { From, To }];
    else selected = selected.some(has(i)) ? selected.filter((r) => !has(i)(r)) : [...selected, { From, To }];
    last = i;
  }

  const single = $derived(selected.length === 1 && selected[0]!.From === selected[0]!.To);
  // Entries of incremental time series are sums, and rollups are derived from other series, so
  // neither can be edited.
  const isWritten = $derived(!/^INC:/i.test(name) && !name.includes("@"));
  const told = ({ From, To }: Range) => (From === To ? time(From) : `${time(From)} to ${time(To)}`);

  async function change() {
    const at = selected[0]!.From;
    const { Entries } = await get(path, { query: { docId: draft.id, name, from: at, to: at } });
    changing = Entries[0] ?? null;
  }

  async function remove() {
    await post(path, { query: { docId: draft.id }, body: { Name: name, Deletes: selected } });
    selected = [];
    draft.soon();
  }
</script>

{#if failure}<Problem error={failure} />{/if}
{#if drawn.length > 1}
  <div class="chart"><Chart label="Time series {name}" {lines} {data} height={170} /></div>
  {#if total > DRAWN}<p class="soft small">Latest {count(DRAWN)} of {count(total)} entries</p>{/if}
{/if}
{#if selected.length > 0}
  <p class="selected">
    {selected.every((r) => r.From === r.To) ? many(selected.length, "entry", "entries") : selected.map(told).join(", ")} selected
    <span>
      {#if single && isWritten}<button class="button" onclick={change}>Edit</button>{/if}
      <button class="button danger" onclick={() => (deleting = true)}>Delete</button>
    </span>
  </p>
{/if}
<div class="entries">
  <Grid
    label="Entries of {name}"
    {columns}
    count={pages.known ? pages.count : total}
    row={pages.row}
    need={pages.need}
    {cell}
    toggle={may("write") ? toggle : undefined}
    open={isWritten && may("write") ? (i) => (changing = pages.row(i) ?? null) : undefined}
    selected={may("write") ? (i) => selected.some(has(i)) : undefined}
  />
</div>

{#snippet cell(entry: Entry, column: Column)}
  {column.key === "time" ? time(entry.Timestamp) : column.key === "tag" ? (entry.Tag ?? "") : entry.Values.join(", ")}
{/snippet}

{#if deleting}
  <Confirm title="Delete entries from {name}?" act="Delete" yes={remove} close={() => (deleting = false)}>
    <ul>
      {#each selected.slice(0, LISTED) as range (range.From)}<li>{told(range)}</li>{/each}
      {#if selected.length > LISTED}<li>and {count(selected.length - LISTED)} more</li>{/if}
    </ul>
  </Confirm>
{/if}
{#if changing}<NewEntry {draft} series={name} entry={changing} close={() => (changing = null)} />{/if}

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
    border-top: 1px solid var(--line);
  }
</style>
