<!-- The server log: the lines that the server has buffered, followed live by new ones. -->
<script lang="ts">
  import Download from "@lucide/svelte/icons/download";
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";

  import Grid, { type Column } from "../../components/Grid.svelte";
  import { apiUrl } from "../../lib/api";
  import { formatClock, formatCount, pluralize, formatTime } from "../../lib/format";
  import { openFeed } from "../../lib/live";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { TailBuffer } from "../../lib/tail.svelte";
  import { isForDatabase, LEVELS, parseLine, type LogLine } from "./line";
  import LogLineDialog from "./LogLineDialog.svelte";
  import LogLevel from "./LogLevel.svelte";

  const HISTORY_MAX = 10_000; // in lines
  const LEVEL_ORDER = Object.keys(LEVELS); // from the least to the most severe
  const columns: Column[] = [
    { key: "time", title: "Time", width: 204 },
    { key: "level", title: "Level", width: 98 },
    { key: "text", title: "Message", width: 500, fills: true },
  ];

  const filter = $derived((currentRoute.query.filter ?? "").toLowerCase());
  // The lowest level to show, as an index into LEVEL_ORDER.
  const minLevel = $derived(Math.max(0, LEVEL_ORDER.indexOf(currentRoute.query.level ?? "")));
  const onlyThisDatabase = $derived(currentRoute.database !== "" && currentRoute.query.own !== undefined);

  const matches = (l: LogLine) =>
    LEVEL_ORDER.indexOf(l.Level) >= minLevel &&
    l.Text.toLowerCase().includes(filter) &&
    (!onlyThisDatabase || isForDatabase(l, currentRoute.database));

  const tail = new TailBuffer<LogLine>(HISTORY_MAX, matches);
  let paused = $state(false);
  let connected = $state(true);
  let lost = $state(0); // the number of lines that the feed skipped to keep up
  let openLine = $state.raw<LogLine | null>(null);

  // Filter the buffered lines again whenever one of the criteria of matches changes.
  $effect(() => {
    void [filter, minLevel, onlyThisDatabase];
    tail.refresh();
  });

  $effect(() => {
    if (paused) return;
    const feed = openFeed<{ Lost: number; Lines: LogLine[] }>("admin/logs/watch", {
      onOpen() {
        connected = true;
        tail.clear(); // the server sends its whole buffer again
      },
      onClose: () => (connected = false),
      onMessage({ Lost, Lines }) {
        lost += Lost;
        tail.add(Lines);
      },
    });
    return () => feed.close();
  });
</script>

<div class="view">
  <div class="toolbar">
    <button class="button" onclick={() => (paused = !paused)}>
      {#if paused}<Play size={14} /> Resume{:else}<Pause size={14} /> Pause{/if}
    </button>
    <input
      class="input"
      type="search"
      placeholder="Filter by text"
      aria-label="Filter"
      value={currentRoute.query.filter ?? ""}
      oninput={(e) => setQuery({ filter: e.currentTarget.value })}
    />
    <select
      class="input"
      aria-label="Level"
      value={minLevel ? LEVEL_ORDER[minLevel] : ""}
      onchange={(e) => setQuery({ level: e.currentTarget.value })}
    >
      <option value="">All levels</option>
      <option value="WARN">Warnings and errors</option>
      <option value="ERROR">Errors</option>
    </select>
    {#if currentRoute.database}
      <label class="checkbox-label">
        <input type="checkbox" checked={onlyThisDatabase} onchange={(e) => setQuery({ own: e.currentTarget.checked })} /> Only {currentRoute.database}
      </label>
    {/if}
    <span class="muted small">
      {formatCount(tail.rows.length)} of {pluralize(tail.total, "line")}{#if tail.pendingCount}, {formatCount(tail.pendingCount)} new above{/if}
    </span>
    {#if lost}<span class="warning small">{pluralize(lost, "line")} skipped to keep up</span>{/if}
    {#if !connected}<span class="warning small" role="alert">Connection lost. Reconnecting…</span>{/if}
    <span class="ml-auto"></span>
    <LogLevel />
    <a class="button" href={apiUrl("admin/logs/download").href} download="rookery-log.zip"><Download size={14} /> Download</a>
  </div>
  {#if tail.rows.length === 0}
    <p class="empty-state muted">{tail.total ? "No lines match." : "No log lines yet. New lines appear here live."}</p>
  {/if}
  <div class="rows" hidden={tail.rows.length === 0}>
    <Grid
      label="Log"
      {columns}
      count={tail.rows.length}
      row={tail.row}
      onVisibleRange={tail.setVisibleRange}
      {cell}
      openOnClick
      open={(i) => (openLine = tail.row(i) ?? null)}
    />
  </div>
</div>

{#snippet cell(line: LogLine, column: Column)}
  {#if column.key === "time"}{formatTime(line.At).slice(0, 10)} {formatClock(Date.parse(line.At))}
  {:else if column.key === "level"}<b class="tag {LEVELS[line.Level]?.kind}">{LEVELS[line.Level]?.name ?? line.Level}</b>
  {:else}
    {const { message, fields } = $derived(parseLine(line))}
    {message}
    {#each fields as [name, value], i (i)}<code><i>{name}</i> {value}</code>{/each}
  {/if}
{/snippet}

{#if openLine}<LogLineDialog line={openLine} close={() => (openLine = null)} />{/if}

<style>
  .rows {
    flex: 1;
    min-height: 0;
  }
  .rows[hidden] {
    display: none;
  }
  .empty-state {
    padding: 24px 16px;
  }
  .tag {
    font-weight: 550;
    line-height: 1.5;
  }
  code {
    margin-left: 12px;
  }
  i {
    color: var(--muted);
    font-style: normal;
  }
</style>
