<!--
  Lets the user choose a restore point on a chart (RestoreTimeline), or by typing a time or a
  transaction number. Each lane of the chart holds the restore points of one database in one target.
  All times and durations are in milliseconds.

  In this code, a "timeline" is not the chart, but one history of a database in a target (see the
  glossary in ARCHITECTURE.md). The same transaction number can occur in several timelines.
-->
<script lang="ts">
  import ArchiveRestore from "@lucide/svelte/icons/archive-restore";
  import type { Snippet } from "svelte";

  import Card from "../subscriptions/Card.svelte";
  import RestoreTimeline from "./RestoreTimeline.svelte";
  import {
    newestPointTime,
    resolvePoint,
    formatPoint,
    findTimelines,
    parsePoint,
    type ResolvedPoint,
    type Lane,
    type RestorePoint,
  } from "./points";
  import RestoreDialog from "./RestoreDialog.svelte";
  import { DAY, HOUR, formatLocal, MINUTE } from "./times";

  let {
    lanes,
    now = 0,
    emptyText,
    primary = false,
    children,
  }: {
    lanes: Lane[];
    now?: number; // the server's current time, to which the chart extends; 0 if unknown
    emptyText: string; // the text shown when there are no lanes
    primary?: boolean; // restoring is the primary action of the view
    children?: Snippet; // error messages
  } = $props();

  const ZOOMS = { All: Infinity, Day: DAY, Hour: HOUR, Minute: MINUTE };

  let laneKey = $state("");
  let point = $state.raw<RestorePoint>({}); // what the user asked for; {} means the latest point
  let inputText = $state("");
  let zoom = $state(Infinity); // the length of the visible range; one of ZOOMS
  let visibleEnd = $state(Infinity); // the end of the visible range; Infinity follows latestTime
  // The selection at the time the restore dialog opened.
  let restoring = $state.raw<{ lane: Lane; choice: ResolvedPoint } | null>(null);

  const lane = $derived(lanes.find((l) => l.key === laneKey) ?? lanes[0]);
  // choice is the restore point that `point` resolves to, or a message saying why it cannot be
  // restored.
  const choice = $derived(lane ? resolvePoint(lane, point) : "");
  // cursor is the time that the chart marks, or undefined if the point has no known time.
  const cursor = $derived(point.at ?? (typeof choice === "string" ? undefined : choice.at));
  // timelines holds the timelines that contain the typed transaction number.
  const timelines = $derived(lane && point.transaction !== undefined ? findTimelines(lane, point.transaction) : []);

  const latestTime = $derived(Math.max(now, ...lanes.map(newestPointTime)));
  // earliestTime is the time of the first backup, but at least ten seconds before latestTime.
  const earliestTime = $derived(Math.min(latestTime - MINUTE / 6, ...lanes.map((l) => l.backups[0]!.at)));
  const to = $derived(Math.min(latestTime, Math.max(visibleEnd, earliestTime + zoom)));
  // `from` and `to` bound the visible range. It can start up to 2% of the whole period before
  // earliestTime, to leave a margin before the first backup.
  const from = $derived(Math.max(earliestTime - (latestTime - earliestTime) / 50, to - zoom));

  function selectPoint(selected: Lane, newPoint: RestorePoint, text = formatPoint(newPoint)) {
    [laneKey, point, inputText] = [selected.key, newPoint, text];
    if (cursor !== undefined && (cursor < from || cursor > to)) centerOnCursor();
  }

  // centerOnCursor moves the visible range so that the cursor is in its middle. If the user has
  // chosen no time and the current time is known, the range follows the current time instead.
  const centerOnCursor = () => (visibleEnd = point.at === undefined && now ? Infinity : (cursor ?? Infinity) + zoom / 2);
</script>

<Card title="Restore points">
  {#snippet tools()}
    {#if lane}
      <div class="zoom-controls" role="group" aria-label="Time shown">
        {#each Object.entries(ZOOMS) as [name, ms] (name)}
          <button class="button ghost" aria-pressed={zoom === ms} onclick={() => ((zoom = ms), centerOnCursor())}>{name}</button>
        {/each}
      </div>
    {/if}
  {/snippet}
  {@render children?.()}
  {#if lane}
    <RestoreTimeline {lanes} selected={lane} {from} {to} {cursor} onSelect={selectPoint} />
    <form
      onsubmit={(event) => {
        event.preventDefault();
        if (typeof choice !== "string") restoring = { lane, choice };
      }}
    >
      <label>
        Time or transaction
        <input
          class="input"
          placeholder="Latest"
          autocomplete="off"
          title="In your time zone, unless it ends with Z or an offset"
          aria-describedby="point-means"
          bind:value={() => inputText, (text) => selectPoint(lane, parsePoint(text), text)}
        />
      </label>
      {#if timelines.length > 1}
        <select
          class="input"
          aria-label="Timeline"
          bind:value={() => point.timeline ?? timelines[0]!.timeline, (timeline) => (point = { ...point, timeline })}
        >
          {#each timelines as t (t.timeline)}<option value={t.timeline}>Timeline {t.timeline}, from {formatLocal(t.from)}</option>{/each}
        </select>
      {/if}
      <p id="point-means" class={typeof choice === "string" || choice.warn ? "warning" : "muted"}>
        {typeof choice === "string" ? choice : choice.text}
      </p>
      <button class={["button", { primary }]} disabled={typeof choice === "string"}>
        <ArchiveRestore size={15} /> Restore to this point…
      </button>
    </form>
  {:else if emptyText}<p class="muted">{emptyText}</p>{/if}
</Card>

{#if restoring}<RestoreDialog {...restoring} close={() => (restoring = null)} />{/if}

<style>
  .zoom-controls {
    display: flex;
  }
  [aria-pressed="true"].button {
    background: var(--selected-bg);
  }
  form {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px 14px;
    margin: 10px -14px 0;
    padding: 12px 14px 0;
    border-top: 1px solid var(--border);
  }
  input {
    width: 205px;
    margin-left: 6px;
    font-variant-numeric: tabular-nums;
  }
  select {
    max-width: 100%;
  }
  form p {
    flex: 1 1 260px;
    overflow-wrap: anywhere;
  }
</style>
