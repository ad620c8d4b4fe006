<!--
  The live disk I/O of a database: one row per storage environment, on a shared timeline. The tables
  below the timeline show totals, the longest write stalls and the slowest operations. Clicking the
  time of a stall or an operation centers the timeline on that entry, and makes the visible range
  five times as long as the entry.
-->
<script lang="ts">
  import { untrack } from "svelte";
  import Download from "@lucide/svelte/icons/download";
  import Upload from "@lucide/svelte/icons/upload";

  import TimelineRow from "../../components/TimelineRow.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import TimelineArea, { type HoverPoint } from "../../components/Timeline.svelte";
  import TimelineTools from "../../components/TimelineTools.svelte";
  import { isAborted, databasePath, send } from "../../lib/api";
  import { formatBytes, formatClock, formatCount, formatDuration, pluralize, formatTime } from "../../lib/format";
  import { saveFile } from "../../lib/files";
  import { openFeed } from "../../lib/live";
  import { notifyError } from "../../lib/notifications.svelte";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { server } from "../../lib/state.svelte";
  import { Timeline } from "../../lib/timeline.svelte";
  import { draw, LANE_HEIGHT, visibleTracks } from "./draw";
  import { COUNTED_TYPES, computeStats, eventsAt } from "./stats";
  import Stalls from "./Stalls.svelte";
  import { parseRecording, Recording, environmentTitle, EVENT_TYPES, type Environment, type IoEvent } from "./recording";

  const HOVER_RADIUS = 2; // in pixels

  const databaseNames = $derived((server.databases ?? []).filter((d) => !d.Disabled).map((d) => d.Name));
  const db = $derived(currentRoute.database || currentRoute.query.database || databaseNames[0] || "");

  let recording = $state.raw(new Recording());
  // The recording is not deeply reactive, so this counter is incremented whenever it changes. Code
  // that depends on the recording reads the counter with "void renderTick" to be run again.
  let renderTick = $state(0);
  // an imported file, shown instead of live data
  let file = $state.raw<{ database: string; takenAt: string } | null>(null);
  let failure = $state<unknown>(null);

  const timeline = new Timeline(() => recording.span());

  function reset() {
    recording = new Recording();
    failure = null;
    renderTick++;
  }

  $effect(() => {
    void db;
    untrack(reset);
  });

  // A running timeline follows the live feed. A paused timeline keeps the events that it has; if it
  // has none yet, the server's history is loaded once.
  $effect(() => {
    if (!db || file) return;
    if (timeline.paused) {
      if (untrack(() => recording.environments.length) > 0) return;
      const controller = new AbortController();
      load(controller.signal).catch((error) => isAborted(error) || (failure = error));
      return () => controller.abort();
    }
    const feed = openFeed(databasePath(db, "debug/io-metrics/live"), {
      onMessage(payload) {
        recording.add(payload);
        renderTick++;
      },
    });
    return () => feed.close();
  });

  // load fetches the events that the server has kept. It is needed when the view is opened with a
  // link to a time in the past: the timeline then starts paused, without the live feed.
  async function load(signal: AbortSignal) {
    const response = await send("GET", databasePath(db, "debug/io-metrics"), { query: { format: "file" }, signal });
    recording = parseRecording(await response.text()).recording;
    renderTick++;
  }

  let area: TimelineArea;
  let hover = $state.raw<HoverPoint | null>(null);
  let hoveredEvents = $state.raw<IoEvent[]>([]); // the events under the pointer

  function onHover(env: Environment, event: PointerEvent) {
    hover = area.hoverPointAt(event);
    const toleranceMs = (HOVER_RADIUS * timeline.length) / timeline.width;
    hoveredEvents = timeline.dragging ? [] : eventsAt(env, event.offsetY, { from: hover.at - toleranceMs, to: hover.at + toleranceMs });
  }

  const environments = $derived((void renderTick, [...recording.environments]));
  // While the timeline is moving, the statistics update when events arrive, not on every clock
  // tick.
  const visibleStats = $derived(computeStats(environments, timeline.paused ? timeline.span : untrack(() => timeline.span)));
  const rowHeight = (env: Environment) => (void renderTick, visibleTracks(env).length * LANE_HEIGHT);
  // The number of events that the feed dropped because they came too fast.
  const lost = $derived(environments.reduce((sum, env) => sum + env.lost, 0));

  function exportFile() {
    saveFile(`io-${file?.database ?? db}.ndjson`, recording.lines(file?.database ?? db, server.node));
  }

  async function importFile(event: FileInputEvent) {
    const input = event.currentTarget;
    const selected = input.files?.[0];
    input.value = "";
    if (!selected) return;
    try {
      const parsed = parseRecording(await selected.text());
      recording = parsed.recording;
      file = parsed;
      timeline.recorded = true;
      renderTick++;
      timeline.showAll();
    } catch (error) {
      notifyError(error, selected.name);
    }
  }
  type FileInputEvent = { currentTarget: HTMLInputElement };

  function closeFile() {
    file = null;
    timeline.recorded = false;
    reset();
    setQuery({ at: null });
  }
</script>

<div class="view">
  <div class="toolbar">
    {#if !currentRoute.database && !file}
      <select
        class="input"
        aria-label="Database"
        value={db}
        onchange={(event) => setQuery({ database: event.currentTarget.value, at: null })}
      >
        {#each databaseNames as name (name)}<option>{name}</option>{/each}
      </select>
    {/if}
    {#if file}
      <span>Recording of {file.database}, {formatTime(file.takenAt)}</span>
      <button class="button" onclick={closeFile}>Close file</button>
    {/if}
    <TimelineTools {timeline} />
    <button class="button ml-auto" onclick={exportFile}><Download size={14} /> Export</button>
    <label class="button">
      <Upload size={14} /> Import<input class="visually-hidden" type="file" accept=".ndjson" onchange={importFile} />
    </label>
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body no-padding">
    <TimelineArea
      bind:this={area}
      {timeline}
      bind:hover
      legend={[
        ["--io-journal", "Journal"],
        ["--io-flush", "Flush"],
        ["--io-sync", "Sync"],
        ...(environments.some((env) => env.hasOtherEvents) ? [["--muted", "Other"] as [string, string]] : []),
      ]}
    >
      {#each environments as env (env)}
        <TimelineRow
          name={env.name}
          title={environmentTitle(env)}
          note={env.type === "Index" ? "Index" : ""}
          hint={env.path}
          label="Disk operations of {environmentTitle(env)}; see the table below for details"
          height={rowHeight(env)}
          draw={(canvas, color) => {
            void renderTick;
            draw(canvas, env, timeline.span, color);
          }}
          onHover={(event) => onHover(env, event)}
        />
      {/each}
      {#snippet tooltip()}
        {#each hoveredEvents.slice(0, 4) as event (event.sequence)}
          <p class={{ error: event.failed }}>
            <b>{EVENT_TYPES[event.type]?.name}</b>
            {event.size ? formatBytes(event.size) : ""} in {formatDuration(event.duration)}{event.failed ? ", failed" : ""}<br /><span
              class="muted small"
            >
              {event.file}
            </span>
          </p>
        {/each}
        {#if hoveredEvents.length > 4}<p class="muted">and {formatCount(hoveredEvents.length - 4)} more</p>{/if}
      {/snippet}
    </TimelineArea>
    {#if lost}<p class="warning">{pluralize(lost, "operation")} skipped to keep up.</p>{/if}
    <HorizontalScroll>
      <table class="data-table stats">
        <thead>
          <tr>
            <th>Visible range</th>
            {#each Object.values(COUNTED_TYPES) as title (title)}<th class="group" colspan={title === COUNTED_TYPES.Sync ? 3 : 4}>
                {title}
              </th>{/each}
          </tr>
          <tr>
            <th></th>
            {#each Object.keys(COUNTED_TYPES) as type (type)}
              <th class="number group-start">Count</th>
              {#if type !== "Sync"}<th class="number">Size</th>{/if}
              <th class="number">Average</th><th class="number">Max</th>
            {/each}
          </tr>
        </thead>
        <tbody>
          {#each visibleStats.sums as { env, byType } (env)}
            <tr>
              <td>{environmentTitle(env)}</td>
              {#each Object.entries(byType) as [type, sum] (type)}
                <td class="number group-start">
                  {formatCount(sum.count)}{#if sum.failed}<b class="error">, {formatCount(sum.failed)} failed</b>{/if}
                </td>
                {#if type !== "Sync"}<td class="number">{sum.size ? formatBytes(sum.size) : ""}</td>{/if}
                <td class="number">{sum.count ? formatDuration(sum.time / sum.count) : ""}</td>
                <td class="number">{sum.count ? formatDuration(sum.longest) : ""}</td>
              {/each}
            </tr>
          {/each}
        </tbody>
      </table>
    </HorizontalScroll>
    {#if db && !file}
      {#key db}<Stalls {db} show={(start, length) => timeline.pauseAt(start + length * 3, length * 5)} />{/key}
    {/if}
    <HorizontalScroll>
      <table class="data-table">
        <thead>
          <tr>
            <th>Slowest</th><th>Operation</th><th>Environment</th><th>File</th><th class="number">Size</th><th class="number">Time</th>
          </tr>
        </thead>
        <tbody>
          {#each visibleStats.slowest as { env, event } (event)}
            <tr>
              <td>
                <button class="link" onclick={() => timeline.pauseAt(event.start + event.duration * 3, event.duration * 5)}>
                  {formatClock(event.start)}
                </button>
              </td>
              <td class={{ error: event.failed }}>{EVENT_TYPES[event.type]?.name}{event.failed ? ", failed" : ""}</td>
              <td class="name">{environmentTitle(env)}</td>
              <td class="file" title={event.file}>{event.file}</td>
              <td class="number">{event.size ? formatBytes(event.size) : ""}</td>
              <td class="number">{formatDuration(event.duration)}</td>
            </tr>
          {:else}
            <tr><td colspan="6" class="muted">No disk writes in this range. New writes appear here live.</td></tr>
          {/each}
        </tbody>
      </table>
    </HorizontalScroll>
  </div>
</div>

<style>
  p.warning {
    padding: 8px 16px;
  }
  .stats {
    margin: 12px 0;
  }
  .stats td,
  .stats th {
    padding-left: 4px;
  }
  .stats :first-child {
    padding-left: 12px;
  }
  .stats td:first-child,
  .name {
    min-width: 100px;
    overflow-wrap: anywhere;
  }
  .stats .group {
    text-align: center;
  }
  .stats .group-start {
    padding-left: 12px;
  }
  .file {
    max-width: 380px;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
</style>
