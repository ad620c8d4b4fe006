<!--
  Lists the running queries of one database or of all, and the last queries that ended while the
  view was open.
-->
<script lang="ts">
  import { databasePath, post } from "../../lib/api";
  import { formatDuration, formatTime } from "../../lib/format";
  import { rawElements, rawProperties } from "../../lib/json";
  import { openFeed } from "../../lib/live";
  import { notifyError } from "../../lib/notifications.svelte";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";

  interface RunningQuery {
    database: string;
    QueryId: number;
    // Null while the query waits for its index; "collection/<name>" if it scans a collection
    // instead.
    IndexName: string | null;
    StartTime: string;
    DurationInMs: number;
    IsStreaming: boolean;
    QueryInfo: { Query: string; IsCut: boolean }; // IsCut means that the server truncated the text
    parameters?: string; // raw JSON
  }

  const ENDED_MAX = 20; // how many ended queries stay visible

  let queries = $state.raw<RunningQuery[] | null>(null);
  let ended = $state.raw<RunningQuery[]>([]); // newest first, each with its last reported duration
  let killedIds = $state<number[]>([]);

  // extractParameters returns the parameters of each query in a feed message, in order. They are
  // taken from the raw text, because JSON.parse would round long integers.
  const extractParameters = (text: string) =>
    rawElements(rawProperties(text).get("Results")!)
      .flatMap((db) => rawElements(rawProperties(db).get("RunningQueries")!))
      .map((q) => rawProperties(rawProperties(q).get("QueryInfo")!).get("QueryParameters"));

  $effect(() => {
    const feed = openFeed<{ Results: { DatabaseName: string; RunningQueries: RunningQuery[] }[] }>(
      currentRoute.database ? databasePath(currentRoute.database, "debug/queries/running/live") : "debug/queries/running/live",
      {
        onMessage({ Results }, text) {
          const parameters = extractParameters(text);
          const running = Results.flatMap((db) =>
            db.RunningQueries.map((q) => ({ ...q, database: db.DatabaseName, parameters: parameters.shift() })),
          );
          const justEnded = (queries ?? []).filter((q) => !running.some((n) => n.QueryId === q.QueryId));
          if (justEnded.length) ended = [...justEnded.reverse(), ...ended].slice(0, ENDED_MAX);
          queries = running;
        },
      },
    );
    return () => feed.close();
  });

  async function kill(q: RunningQuery) {
    killedIds.push(q.QueryId);
    try {
      await post(databasePath(q.database, "debug/queries/kill"), { query: { id: q.QueryId } });
    } catch (e) {
      notifyError(e, "Couldn't kill the query");
    }
  }
</script>

{#snippet row(q: RunningQuery, isRunning: boolean)}
  <tr class={{ muted: !isRunning }}>
    <td class="number">{formatDuration(q.DurationInMs)}</td>
    <td title={formatTime(q.StartTime)}>{formatTime(q.StartTime).slice(11)}</td>
    {#if !currentRoute.database}<td><a href={link("running-queries", {}, q.database)}>{q.database}</a></td>{/if}
    <td class="text">
      <a href={link("query", { q: q.QueryInfo.Query }, q.database)} title="Open query"><code>{q.QueryInfo.Query}</code></a>
      {#if q.QueryInfo.IsCut}<span class="tag">Truncated</span>{/if}
      {#if q.parameters && q.parameters !== "null"}<code class="muted">{q.parameters}</code>{/if}
    </td>
    <td>
      {#if q.IndexName?.startsWith("collection/")}<span class="muted">None, scans {q.IndexName.slice("collection/".length)}</span>
      {:else if q.IndexName}<a href={link("index", { name: q.IndexName }, q.database)}>{q.IndexName}</a>
      {:else if isRunning}<span class="muted">Waiting for index</span>{/if}
      {#if q.IsStreaming}<span class="tag">Streaming</span>{/if}
    </td>
    <td class="row-action">
      {#if isRunning}
        {#if may("write", q.database)}<button class="button danger" disabled={killedIds.includes(q.QueryId)} onclick={() => kill(q)}>
            Kill
          </button>{/if}
      {:else}{killedIds.includes(q.QueryId) ? "Killed" : "Ended"}{/if}
    </td>
  </tr>
{/snippet}

<div class="view">
  <div class="body no-padding">
    <table class="data-table">
      <thead>
        <tr>
          <th class="number">Duration</th><th>Started</th>{#if !currentRoute.database}<th>Database</th>{/if}<th>Query</th><th>Index</th>
          <th><span class="visually-hidden">Actions</span></th>
        </tr>
      </thead>
      <tbody>
        {#each queries ?? [] as q (q.QueryId)}{@render row(q, true)}{/each}
        {#if queries?.length === 0}
          <tr><td colspan="6" class="muted">No running queries. Queries that take half a second or longer appear here.</td></tr>
        {/if}
        {#each ended as q (q.QueryId)}{@render row(q, false)}{/each}
      </tbody>
    </table>
  </div>
</div>

<style>
  td {
    vertical-align: top;
  }
  .text {
    width: 60%;
  }
  code {
    display: block;
    max-height: 8em;
    overflow: auto;
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  .row-action {
    white-space: nowrap;
  }
</style>
