<!--
  Live indexing performance: each batch on a timeline, with the steps that take the most time.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Picture from "../../components/Picture.svelte";
  import Problem from "../../components/Problem.svelte";
  import Sideways from "../../components/Sideways.svelte";
  import TimelineArea, { type Over } from "../../components/Timeline.svelte";
  import TimelineTools from "../../components/TimelineTools.svelte";
  import { get, isAborted, of } from "../../lib/api";
  import { bytes, clock, count, duration, many } from "../../lib/format";
  import { listen } from "../../lib/live";
  import { link, place } from "../../lib/router.svelte";
  import { Timeline } from "../../lib/timeline.svelte";
  import Parts from "../indexes/Parts.svelte";
  import { busy, ENDS, inSight, ORDER, STEPS, sumOf, Told, type Batch, type Index } from "./batches";
  import { draw, HEIGHT } from "./draw";

  const NEAR = 2; // in pixels
  const LONGEST = 10; // the number of batches in the list of the slowest

  const name = $derived(place.query.name ?? "");

  let known = $state.raw(new Told());
  let beat = $state(0); // incremented when history changes, because history is not reactive inside
  let failure = $state<unknown>(null);
  const line = new Timeline(() => known.span());

  function add(message: { Results: any[] }) {
    known.add(message);
    failure = null;
    beat++;
  }

  $effect(() => {
    void name;
    untrack(() => (known = new Told()));
  });

  $effect(() => {
    const query = { name };
    if (!line.still) {
      const feed = listen(of(place.database, "indexes/performance/live"), { message: add }, query);
      return () => feed.close();
    }
    if (untrack(() => known.indexes.length) > 0) return;
    const stop = new AbortController();
    get(of(place.database, "indexes/performance"), { query, signal: stop.signal }).then(add, (e) => isAborted(e) || (failure = e));
    return () => stop.abort();
  });

  const indexes = $derived((void beat, [...known.indexes]));
  // While the timeline is moving, the statistics update once per second, and include the batches
  // that are about to scroll into view.
  const second = $derived(Math.floor(line.span.from / 1000));
  const span = $derived(line.still ? line.span : { from: second * 1000, to: Infinity });
  const sums = $derived(indexes.map((index) => ({ index, sum: sumOf(index, span) })));
  const steps = $derived(ORDER.filter((s) => sums.some(({ sum }) => sum.steps[s] > sum.time / 100)));
  const longest = $derived(
    indexes
      .flatMap((index) => Array.from(inSight(index, span), (b) => ({ index, b })))
      .sort((x, y) => busy(y.b) - busy(x.b))
      .slice(0, LONGEST),
  );

  let area: TimelineArea;
  let over = $state.raw<Over | null>(null);
  let pointed = $state.raw<Batch | undefined>();

  function look(index: Index, event: PointerEvent) {
    over = area.find(event);
    const near = (NEAR * line.length) / line.width;
    [pointed] = line.dragging ? [] : inSight(index, { from: over.at - near, to: over.at + near });
  }
</script>

<div class="view">
  <div class="bar">
    {#if name}<Parts />{/if}
    <TimelineTools {line} />
  </div>
  {#if failure}<Problem error={failure} />{/if}
  <div class="body tight">
    <TimelineArea bind:this={area} {line} bind:over legend={[]}>
      {#each indexes as index (index)}
        <Picture
          name={index.name}
          label="Indexing batches of {index.name}; see the table below for details"
          height={HEIGHT}
          draw={(canvas, colour) => {
            void beat;
            draw(canvas, index, line.span, colour);
          }}
          look={(event) => look(index, event)}
        />
      {/each}
      {#snippet told()}
        {#if pointed}
          <p>
            <b>{many(pointed.documents, "document")}</b>, {many(pointed.entries, "entry", "entries")}
            {#if pointed.removed}, {count(pointed.removed)} removed{/if}
            {#if pointed.results}, {many(pointed.results, "result")} changed{/if}
            {#if pointed.failed}<b class="bad">, {count(pointed.failed)} failed</b>{/if}
          </p>
          {#each ORDER.filter((s) => (pointed!.steps[s] ?? 0) > busy(pointed!) / 100) as s (s)}
            <p class="step"><i style:background="var({STEPS[s][1]})"></i> {STEPS[s][0]} <span>{duration(pointed.steps[s]!)}</span></p>
          {/each}
          <p class="soft small">
            {#if pointed.batches > 1}{many(pointed.batches, "batch", "batches")} shown together.{:else}Outcome: {ENDS[
                pointed.endedBy
              ]}.{/if}
          </p>
          {#if pointed.error}<p class="bad">{pointed.error}</p>{/if}
        {/if}
      {/snippet}
    </TimelineArea>
    <Sideways>
      <table class="plain figures">
        <thead>
          <tr>
            <th>Visible range</th><th class="number">Batches</th><th class="number">Documents</th><th class="number">Entries</th>
            <th class="number">Time</th>
            {#each steps as s (s)}<th class="number"><i style:background="var({STEPS[s][1]})"></i> {STEPS[s][0]}</th>{/each}
          </tr>
        </thead>
        <tbody>
          {#each sums as { index, sum } (index)}
            <tr>
              <td><a href={link("index-performance", { ...place.query, name: index.name })}>{index.name}</a></td>
              <td class="number">{count(sum.batches)}</td>
              <td class="number">
                {count(sum.documents)}{#if sum.failed}<a class="bad" href={link("index-errors", { name: index.name })}>
                    , {count(sum.failed)} failed
                  </a>{/if}
              </td>
              <td class="number">{count(sum.entries)}</td>
              <td class="number">{sum.batches ? duration(sum.time) : ""}</td>
              {#each steps as s (s)}<td class="number">{sum.time ? `${Math.round((100 * sum.steps[s]) / sum.time)}%` : ""}</td>{/each}
            </tr>
          {:else}
            <tr><td colspan="5" class="soft">No indexing activity yet. New batches appear here live.</td></tr>
          {/each}
        </tbody>
      </table>
    </Sideways>
    {#if longest.length}
      <Sideways>
        <table class="plain">
          <thead>
            <tr>
              <th>Slowest batches</th><th>Index</th><th class="number">Documents</th><th class="number">Size</th><th class="number">
                Time
              </th><th> Outcome </th>
            </tr>
          </thead>
          <tbody>
            {#each longest as { index, b } (b)}
              <tr>
                <td>
                  <button class="link" onclick={() => line.show(b.end + (b.end - b.start) / 2, (b.end - b.start) * 2)}>
                    {clock(b.start)}
                  </button>
                </td>
                <td>{index.name}</td>
                <td class="number">{count(b.documents)}</td>
                <td class="number">{bytes(b.size)}</td>
                <td class="number">{duration(busy(b))}</td>
                <td class:bad={b.error}>{b.error ?? ENDS[b.endedBy]}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </Sideways>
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
  .figures {
    margin-bottom: 12px;
  }
</style>
