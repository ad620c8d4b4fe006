<!-- The live disk I/O of a database: one row per storage environment, on a shared timeline. -->
<script lang="ts">
  import { untrack } from "svelte";
  import Download from "@lucide/svelte/icons/download";
  import Upload from "@lucide/svelte/icons/upload";

  import Picture from "../../components/Picture.svelte";
  import Problem from "../../components/Problem.svelte";
  import Sideways from "../../components/Sideways.svelte";
  import TimelineArea, { type Over } from "../../components/Timeline.svelte";
  import TimelineTools from "../../components/TimelineTools.svelte";
  import { isAborted, of, send } from "../../lib/api";
  import { bytes, clock, count, duration, many, time } from "../../lib/format";
  import { save } from "../../lib/files";
  import { listen } from "../../lib/live";
  import { problem } from "../../lib/notices.svelte";
  import { place, setQuery } from "../../lib/router.svelte";
  import { server } from "../../lib/state.svelte";
  import { Timeline } from "../../lib/timeline.svelte";
  import { draw, LANE, lanes } from "./draw";
  import { COUNTED, figures, under } from "./figures";
  import Stalls from "./Stalls.svelte";
  import { parse, Recording, titleOf, TYPES, type Environment, type Event } from "./recording";

  const NEAR = 2; // in pixels

  const names = $derived((server.databases ?? []).filter((d) => !d.Disabled).map((d) => d.Name));
  const db = $derived(place.database || place.query.database || names[0] || "");

  let recording = $state.raw(new Recording());
  let beat = $state(0); // incremented when the recording changes, because it is not reactive inside
  // an imported file, shown instead of live data
  let file = $state.raw<{ database: string; taken: string } | null>(null);
  let failure = $state<unknown>(null);

  const line = new Timeline(() => recording.span());

  function fresh() {
    recording = new Recording();
    failure = null;
    beat++;
  }

  $effect(() => {
    void db;
    untrack(fresh);
  });

  $effect(() => {
    if (!db || file) return;
    if (line.still) {
      if (untrack(() => recording.environments.length) > 0) return;
      const stop = new AbortController();
      load(stop.signal).catch((e) => isAborted(e) || (failure = e));
      return () => stop.abort();
    }
    const feed = listen(of(db, "debug/io-metrics/live"), {
      message(told) {
        recording.add(told);
        beat++;
      },
    });
    return () => feed.close();
  });

  // load fetches the server's history, for a link to a time in the past.
  async function load(signal: AbortSignal) {
    const answer = await send("GET", of(db, "debug/io-metrics"), { query: { format: "file" }, signal });
    recording = parse(await answer.text()).recording;
    beat++;
  }

  let area: TimelineArea;
  let over = $state.raw<Over | null>(null);
  let list = $state.raw<Event[]>([]); // the events under the pointer

  function look(env: Environment, event: PointerEvent) {
    over = area.find(event);
    const near = (NEAR * line.length) / line.width;
    list = line.dragging ? [] : under(env, event.offsetY, { from: over.at - near, to: over.at + near });
  }

  const environments = $derived((void beat, [...recording.environments]));
  // While the timeline is moving, the statistics update when events arrive, not on every clock
  // tick.
  const seen = $derived(figures(environments, line.still ? line.span : untrack(() => line.span)));
  const heightOf = (env: Environment) => (void beat, lanes(env).length * LANE);
  const lost = $derived(environments.reduce((sum, env) => sum + env.lost, 0));

  function exportFile() {
    save(`io-${file?.database ?? db}.ndjson`, recording.lines(file?.database ?? db, server.node));
  }

  async function importFile(event: Event_) {
    const input = event.currentTarget;
    const chosen = input.files?.[0];
    input.value = "";
    if (!chosen) return;
    try {
      const read = parse(await chosen.text());
      recording = read.recording;
      file = read;
      line.recorded = true;
      beat++;
      line.all();
    } catch (e) {
      problem(e, chosen.name);
    }
  }
  type Event_ = { currentTarget: HTMLInputElement };

  function back() {
    file = null;
    line.recorded = false;
    fresh();
    setQuery({ at: null });
  }
</script>

<div class="view">
  <div class="bar">
    {#if !place.database && !file}
      <select class="input" aria-label="Database" value={db} onchange={(e) => setQuery({ database: e.currentTarget.value, at: null })}>
        {#each names as name (name)}<option>{name}</option>{/each}
      </select>
    {/if}
    {#if file}
      <span>Recording of {file.database}, {time(file.taken)}</span>
      <button class="button" onclick={back}>Close file</button>
    {/if}
    <TimelineTools {line} />
    <button class="button push" onclick={exportFile}><Download size={14} /> Export</button>
    <label class="button">
      <Upload size={14} /> Import<input class="hidden-text" type="file" accept=".ndjson" onchange={importFile} />
    </label>
  </div>
  {#if failure}<Problem error={failure} />{/if}
  <div class="body tight">
    <TimelineArea
      bind:this={area}
      {line}
      bind:over
      legend={[
        ["--journal", "Journal"],
        ["--flush", "Flush"],
        ["--sync", "Sync"],
        ...(environments.some((env) => env.other) ? [["--soft", "Other"] as [string, string]] : []),
      ]}
    >
      {#each environments as env (env)}
        <Picture
          name={env.name}
          title={titleOf(env)}
          note={env.type === "Index" ? "Index" : ""}
          hint={env.path}
          label="Disk operations of {titleOf(env)}; see the table below for details"
          height={heightOf(env)}
          draw={(canvas, colour) => {
            void beat;
            draw(canvas, env, line.span, colour);
          }}
          look={(event) => look(env, event)}
        />
      {/each}
      {#snippet told()}
        {#each list.slice(0, 4) as e (e.sequence)}
          <p class:bad={e.failed}>
            <b>{TYPES[e.type]?.name}</b>
            {e.size ? bytes(e.size) : ""} in {duration(e.duration)}{e.failed ? ", failed" : ""}<br /><span class="soft small">
              {e.file}
            </span>
          </p>
        {/each}
        {#if list.length > 4}<p class="soft">and {count(list.length - 4)} more</p>{/if}
      {/snippet}
    </TimelineArea>
    {#if lost}<p class="warn">{many(lost, "operation")} skipped to keep up.</p>{/if}
    <Sideways>
      <table class="plain figures">
        <thead>
          <tr>
            <th>Visible range</th>
            {#each Object.values(COUNTED) as title (title)}<th class="group" colspan={title === COUNTED.Sync ? 3 : 4}>{title}</th>{/each}
          </tr>
          <tr>
            <th></th>
            {#each Object.keys(COUNTED) as type (type)}
              <th class="number first">Count</th>
              {#if type !== "Sync"}<th class="number">Size</th>{/if}
              <th class="number">Average</th><th class="number">Max</th>
            {/each}
          </tr>
        </thead>
        <tbody>
          {#each seen.sums as { env, of } (env)}
            <tr>
              <td>{titleOf(env)}</td>
              {#each Object.entries(of) as [type, sum] (type)}
                <td class="number first">
                  {count(sum.count)}{#if sum.failed}<b class="bad">, {count(sum.failed)} failed</b>{/if}
                </td>
                {#if type !== "Sync"}<td class="number">{sum.size ? bytes(sum.size) : ""}</td>{/if}
                <td class="number">{sum.count ? duration(sum.time / sum.count) : ""}</td>
                <td class="number">{sum.count ? duration(sum.longest) : ""}</td>
              {/each}
            </tr>
          {/each}
        </tbody>
      </table>
    </Sideways>
    {#if db && !file}
      {#key db}<Stalls {db} show={(start, length) => line.show(start + length * 3, length * 5)} />{/key}
    {/if}
    <Sideways>
      <table class="plain">
        <thead>
          <tr>
            <th>Slowest</th><th>Operation</th><th>Environment</th><th>File</th><th class="number">Size</th><th class="number">Time</th>
          </tr>
        </thead>
        <tbody>
          {#each seen.longest as { env, e } (e)}
            <tr>
              <td>
                <button class="link" onclick={() => line.show(e.start + e.duration * 3, e.duration * 5)}>
                  {clock(e.start)}
                </button>
              </td>
              <td class:bad={e.failed}>{TYPES[e.type]?.name}{e.failed ? ", failed" : ""}</td>
              <td class="name">{titleOf(env)}</td>
              <td class="file" title={e.file}>{e.file}</td>
              <td class="number">{e.size ? bytes(e.size) : ""}</td>
              <td class="number">{duration(e.duration)}</td>
            </tr>
          {:else}
            <tr><td colspan="6" class="soft">No disk writes in this range. New writes appear here live.</td></tr>
          {/each}
        </tbody>
      </table>
    </Sideways>
  </div>
</div>

<style>
  p.warn {
    padding: 8px 16px;
  }
  .figures {
    margin: 12px 0;
  }
  .figures td,
  .figures th {
    padding-left: 4px;
  }
  .figures :first-child {
    padding-left: 12px;
  }
  .figures td:first-child,
  .name {
    min-width: 100px;
    overflow-wrap: anywhere;
  }
  .figures .group {
    text-align: center;
  }
  .figures .first {
    padding-left: 12px;
  }
  .file {
    max-width: 380px;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
</style>
