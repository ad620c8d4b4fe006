<!--
  Lists the long-running operations of the database and the server that are running or ended in the
  last hour.
-->
<script lang="ts">
  import Operation from "../../components/Operation.svelte";
  import { count, many } from "../../lib/format";
  import { follow, operations, type Operation as Long } from "../../lib/notices.svelte";
  import { titleOf } from "../../lib/operations";
  import { place, setQuery } from "../../lib/router.svelte";
  import { session } from "../../lib/session.svelte";
  import Report from "../transfer/Report.svelte";

  const LOOK_MS = 1000; // other clients can start operations too
  const SHOWN = 100;

  const states = [
    { name: "", title: "All" },
    { name: "InProgress", title: "Running" },
    { name: "Completed", title: "Completed" },
    { name: "Faulted", title: "Failed" },
    { name: "Canceled", title: "Canceled" },
  ];

  const state = $derived(place.query.state ?? "");
  const words = $derived((place.query.filter ?? "").toLowerCase());
  const found = $derived(operations.list.filter((o) => `${titleOf(o)} ${o.Description}`.toLowerCase().includes(words)));
  const shown = $derived(found.filter((o) => state === "" || o.State.Status === state));

  $effect(() => {
    const { database } = place;
    const timer = setInterval(() => document.hidden || session.refusal !== null || follow(database), LOOK_MS);
    return () => clearInterval(timer);
  });

  const told = (o: Long) => o.State.Result ?? o.State.Progress;
  const keyOf = (o: Long) => `${o.database}/${o.Id}`;
</script>

<div class="view">
  <div class="bar">
    <div class="states" role="group" aria-label="State">
      {#each states as s (s.name)}
        {@const n = s.name ? found.filter((o) => o.State.Status === s.name).length : found.length}
        <button class="button bare" aria-pressed={s.name === state} onclick={() => setQuery({ state: s.name })}>
          {s.title} <span class="soft">{count(n)}</span>
        </button>
      {/each}
    </div>
    <input
      class="input push"
      type="search"
      placeholder="Filter"
      aria-label="Filter"
      value={place.query.filter ?? ""}
      oninput={(event) => setQuery({ filter: event.currentTarget.value })}
    />
  </div>
  <div class="body">
    {#each shown.slice(0, SHOWN) as o (keyOf(o))}
      <div class="card">
        <Operation operation={o} />
        {#if told(o)}
          <details open={place.query.open === keyOf(o)} ontoggle={(event) => event.currentTarget.open && setQuery({ open: keyOf(o) })}>
            <summary>Details</summary>
            {#if told(o).Items}<Report report={told(o)} />{:else}<pre class="mono">{JSON.stringify(told(o), null, 2)}</pre>{/if}
          </details>
        {/if}
      </div>
    {:else}
      <p class="soft">
        {operations.list.length
          ? "No operations match."
          : "No operations in the last hour. Patches, imports, exports and compactions appear here."}
      </p>
    {/each}
    {#if shown.length > SHOWN}<p class="soft">And {many(shown.length - SHOWN, "older operation")}.</p>{/if}
  </div>
</div>

<style>
  .states {
    display: flex;
    flex-wrap: wrap;
  }
  [aria-pressed="true"] {
    background: var(--chosen);
  }
  [aria-pressed="true"] .soft {
    color: inherit;
  }
  .body {
    display: grid;
    gap: 10px;
    align-content: start;
  }
  .card {
    display: grid;
    gap: 8px;
    max-width: 900px;
    padding: 12px 16px;
  }
  summary {
    width: fit-content;
    color: var(--soft);
    cursor: pointer;
  }
  details[open] summary {
    margin-bottom: 8px;
  }
  details pre {
    max-height: 300px;
    overflow: auto;
  }
</style>
