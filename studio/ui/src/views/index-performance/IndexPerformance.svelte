<!--
  Live indexing performance: each batch on a timeline, with the steps that take the most time.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import TimelineRow from "../../components/TimelineRow.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import TimelineArea, { type HoverPoint } from "../../components/Timeline.svelte";
  import TimelineTools from "../../components/TimelineTools.svelte";
  import { get, isAborted, databasePath } from "../../lib/api";
  import { formatBytes, formatClock, formatCount, formatDuration, pluralize } from "../../lib/format";
  import { openFeed } from "../../lib/live";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { Timeline } from "../../lib/timeline.svelte";
  import IndexTabs from "../indexes/IndexTabs.svelte";
  import { busyTime, END_REASONS, visibleBatches, STEP_ORDER, STEPS, sumBatches, BatchHistory, type Batch, type Index } from "./batches";
  import { draw, HEIGHT } from "./draw";

  const HOVER_RADIUS = 2; // in pixels
  const SLOWEST_COUNT = 10; // the number of batches in the list of the slowest

  const name = $derived(currentRoute.query.name ?? ""); // the index to show; empty for all

  let history = $state.raw(new BatchHistory());
  // Svelte does not notice changes inside `history`, so renderTick is incremented after each
  // change. Code that shows the history reads renderTick in order to run again.
  let renderTick = $state(0);
  let failure = $state<unknown>(null);
  const timeline = new Timeline(() => history.span());

  function addBatches(message: { Results: any[] }) {
    history.add(message);
    failure = null;
    renderTick++;
  }

  $effect(() => {
    void name;
    untrack(() => (history = new BatchHistory()));
  });

  $effect(() => {
    const query = { name };
    if (!timeline.paused) {
      const feed = openFeed(databasePath(currentRoute.database, "indexes/performance/live"), { onMessage: addBatches }, query);
      return () => feed.close();
    }
    // A paused timeline needs no live feed. If the view was opened paused, load the history once.
    if (untrack(() => history.indexes.length) > 0) return;
    const controller = new AbortController();
    get(databasePath(currentRoute.database, "indexes/performance"), { query, signal: controller.signal }).then(
      addBatches,
      (e) => isAborted(e) || (failure = e),
    );
    return () => controller.abort();
  });

  const indexes = $derived((void renderTick, [...history.indexes]));
  // span is the time range that the tables sum up. While the timeline is moving, span starts at a
  // whole second, so that it changes only once per second. It then has no end, so that it includes
  // the batches that are about to scroll into view.
  const second = $derived(Math.floor(timeline.span.from / 1000));
  const span = $derived(timeline.paused ? timeline.span : { from: second * 1000, to: Infinity });
  const sums = $derived(indexes.map((index) => ({ index, sum: sumBatches(index, span) })));
  // A step gets a column if it takes more than 1% of any index's time.
  const steps = $derived(STEP_ORDER.filter((step) => sums.some(({ sum }) => sum.steps[step] > sum.time / 100)));
  const slowest = $derived(
    indexes
      .flatMap((index) => Array.from(visibleBatches(index, span), (batch) => ({ index, batch })))
      .sort((x, y) => busyTime(y.batch) - busyTime(x.batch))
      .slice(0, SLOWEST_COUNT),
  );

  let area: TimelineArea;
  let hover = $state.raw<HoverPoint | null>(null);
  let hoveredBatch = $state.raw<Batch | undefined>();

  function onHover(index: Index, event: PointerEvent) {
    hover = area.hoverPointAt(event);
    const toleranceMs = (HOVER_RADIUS * timeline.length) / timeline.width;
    [hoveredBatch] = timeline.dragging ? [] : visibleBatches(index, { from: hover.at - toleranceMs, to: hover.at + toleranceMs });
  }
</script>

<div class="view">
  <div class="toolbar">
    {#if name}<IndexTabs />{/if}
    <TimelineTools {timeline} />
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body no-padding">
    <TimelineArea bind:this={area} {timeline} bind:hover legend={[]}>
      {#each indexes as index (index)}
        <TimelineRow
          name={index.name}
          label="Indexing batches of {index.name}; see the table below for details"
          height={HEIGHT}
          draw={(canvas, color) => {
            void renderTick;
            draw(canvas, index, timeline.span, color);
          }}
          onHover={(event) => onHover(index, event)}
        />
      {/each}
      {#snippet tooltip()}
        {#if hoveredBatch}
          <p>
            <b>{pluralize(hoveredBatch.documents, "document")}</b>, {pluralize(hoveredBatch.entries, "entry", "entries")}
            {#if hoveredBatch.removed}, {formatCount(hoveredBatch.removed)} removed{/if}
            {#if hoveredBatch.results}, {pluralize(hoveredBatch.results, "result")} changed{/if}
            {#if hoveredBatch.failed}<b class="error">, {formatCount(hoveredBatch.failed)} failed</b>{/if}
          </p>
          {#each STEP_ORDER.filter((step) => (hoveredBatch!.steps[step] ?? 0) > busyTime(hoveredBatch!) / 100) as step (step)}
            <p class="step">
              <i style:background="var({STEPS[step][1]})"></i>
              {STEPS[step][0]} <span>{formatDuration(hoveredBatch.steps[step]!)}</span>
            </p>
          {/each}
          <p class="muted small">
            {#if hoveredBatch.batches > 1}{pluralize(hoveredBatch.batches, "batch", "batches")} shown together.{:else}Outcome: {END_REASONS[
                hoveredBatch.endedBy
              ]}.{/if}
          </p>
          {#if hoveredBatch.error}<p class="error">{hoveredBatch.error}</p>{/if}
        {/if}
      {/snippet}
    </TimelineArea>
    <HorizontalScroll>
      <table class="data-table stats">
        <thead>
          <tr>
            <th>Visible range</th><th class="number">Batches</th><th class="number">Documents</th><th class="number">Entries</th>
            <th class="number">Time</th>
            {#each steps as step (step)}<th class="number"><i style:background="var({STEPS[step][1]})"></i> {STEPS[step][0]}</th>{/each}
          </tr>
        </thead>
        <tbody>
          {#each sums as { index, sum } (index)}
            <tr>
              <td><a href={link("index-performance", { ...currentRoute.query, name: index.name })}>{index.name}</a></td>
              <td class="number">{formatCount(sum.batches)}</td>
              <td class="number">
                {formatCount(sum.documents)}{#if sum.failed}<a class="error" href={link("index-errors", { name: index.name })}>
                    , {formatCount(sum.failed)} failed
                  </a>{/if}
              </td>
              <td class="number">{formatCount(sum.entries)}</td>
              <td class="number">{sum.batches ? formatDuration(sum.time) : ""}</td>
              {#each steps as step (step)}<td class="number">
                  {sum.time ? `${Math.round((100 * sum.steps[step]) / sum.time)}%` : ""}
                </td>{/each}
            </tr>
          {:else}
            <tr><td colspan="5" class="muted">No indexing activity yet. New batches appear here live.</td></tr>
          {/each}
        </tbody>
      </table>
    </HorizontalScroll>
    {#if slowest.length}
      <HorizontalScroll>
        <table class="data-table">
          <thead>
            <tr>
              <th>Slowest batches</th><th>Index</th><th class="number">Documents</th><th class="number">Size</th><th class="number">
                Time
              </th><th> Outcome </th>
            </tr>
          </thead>
          <tbody>
            {#each slowest as { index, batch } (batch)}
              <tr>
                <td>
                  <button
                    class="link"
                    onclick={() => timeline.pauseAt(batch.end + (batch.end - batch.start) / 2, (batch.end - batch.start) * 2)}
                  >
                    {formatClock(batch.start)}
                  </button>
                </td>
                <td>{index.name}</td>
                <td class="number">{formatCount(batch.documents)}</td>
                <td class="number">{formatBytes(batch.size)}</td>
                <td class="number">{formatDuration(busyTime(batch))}</td>
                <td class={{ error: batch.error }}>{batch.error ?? END_REASONS[batch.endedBy]}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </HorizontalScroll>
    {/if}
  </div>
</div>

<style>
  i {
    display: inline-block;
    width: 9px;
    height: 9px;
    border-radius: 2px;
  }
  .step span {
    float: right;
  }
  .stats {
    margin-bottom: 12px;
  }
</style>
