<!-- The event log of the node that serves the Studio. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { formatTime } from "../../lib/format";
  import { PolledResource } from "../../lib/polled.svelte";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { type ClusterEvent } from "./cluster";
  import EventText from "./EventText.svelte";
  import LiveIndicator from "./LiveIndicator.svelte";

  const KINDS = ["Node", "Election", "Membership", "Refusal", "Observer", "Replica", "Task", "Settings", "Version", "Alert"];
  const PAGE_SIZE = 100;

  // The number of events to request. The view has no pages: each click on "Show older events"
  // raises this number by PAGE_SIZE.
  let pageSize = $state(PAGE_SIZE);

  const filter = $derived({
    kind: currentRoute.query.kind ?? "",
    severity: currentRoute.query.severity ?? "",
    text: currentRoute.query.text ?? "",
  });
  // Error is set if the node cannot write its event log to disk. More is true if there are older
  // events than those in Results.
  const log = new PolledResource<{ NodeTag: string; Error: string | null; More: boolean; Results: ClusterEvent[] }>(
    "admin/cluster/events",
    () => ({ ...filter, pageSize }),
    1000,
  );
</script>

<div class="view">
  <div class="toolbar">
    <select class="input" aria-label="Kind" value={filter.kind} onchange={(e) => setQuery({ kind: e.currentTarget.value })}>
      <option value="">All kinds</option>
      {#each KINDS as kind (kind)}<option>{kind}</option>{/each}
    </select>
    <input
      class="input"
      type="search"
      aria-label="Filter by text"
      placeholder="Filter by text"
      value={filter.text}
      oninput={(e) => setQuery({ text: e.currentTarget.value })}
    />
    <label class="checkbox-label">
      <input
        type="checkbox"
        checked={filter.severity === "Warning"}
        onchange={(e) => setQuery({ severity: e.currentTarget.checked ? "Warning" : "" })}
      /> Warnings only
    </label>
    {#if log.value}<span class="ml-auto muted">Seen from node {log.value.NodeTag}</span><LiveIndicator polled={log} />{/if}
  </div>
  {#if log.value}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
    <div class="body" tabindex="0">
      {#if log.value.Error}<p class="warning" role="alert">New events won't survive a restart: {log.value.Error}</p>{/if}
      {#if log.value.Results.length}
        <section class="card">
          <HorizontalScroll>
            <table class="data-table">
              <thead><tr><th>Time</th><th>Kind</th><th>Event</th></tr></thead>
              <tbody>
                {#each log.value.Results as e (e.Number)}
                  <tr>
                    <td class="muted timestamp">{formatTime(e.At)}</td><td class="timestamp">{e.Kind}</td><td><EventText event={e} /></td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </HorizontalScroll>
          {#if log.value.More}<button class="button" onclick={() => (pageSize += PAGE_SIZE)}>Show older events</button>{/if}
        </section>
      {:else}<p class="muted">No events match. Change the filters to see more.</p>{/if}
    </div>
  {:else if log.failure}<ErrorMessage error={log.failure} />{/if}
</div>

<style>
  .timestamp {
    width: 1%;
    vertical-align: top;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }
  p {
    margin-bottom: 12px;
  }
  .button {
    margin-top: 12px;
  }
  @media (max-width: 760px) {
    thead {
      display: none;
    }
    tr {
      display: grid;
      grid-template-columns: auto minmax(0, 1fr);
    }
    table.data-table td:not(:last-child) {
      width: auto;
      padding-bottom: 0;
      border: 0;
    }
    td:last-child {
      grid-column: 1 / -1;
    }
  }
</style>
