<!--
  Lists the operations, such as imports and patches, of the current database and of the server. It
  shows running operations and any that ended in the last hour.
-->
<script lang="ts">
  import OperationStatus from "../../components/OperationStatus.svelte";
  import { formatCount, pluralize } from "../../lib/format";
  import { watchOperations, operations, type Operation } from "../../lib/notifications.svelte";
  import { operationTitle } from "../../lib/operations";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { session } from "../../lib/session.svelte";
  import TransferReportView from "../transfer/TransferReportView.svelte";

  const POLL_MS = 1000; // The view polls, because other clients can start operations too.
  const VISIBLE_MAX = 100;

  const states = [
    { name: "", title: "All" },
    { name: "InProgress", title: "Running" },
    { name: "Completed", title: "Completed" },
    { name: "Faulted", title: "Failed" },
    { name: "Canceled", title: "Canceled" },
  ];

  const state = $derived(currentRoute.query.state ?? "");
  const filter = $derived((currentRoute.query.filter ?? "").toLowerCase());
  const matching = $derived(
    operations.list.filter((operation) => `${operationTitle(operation)} ${operation.Description}`.toLowerCase().includes(filter)),
  );
  const visible = $derived(matching.filter((operation) => state === "" || operation.State.Status === state));

  $effect(() => {
    const { database } = currentRoute;
    const timer = setInterval(() => document.hidden || session.authError !== null || watchOperations(database), POLL_MS);
    return () => clearInterval(timer);
  });

  // operationReport returns the result of an operation, or its progress if it has no result yet. A
  // report with the property Items comes from an import or an export, and has its own component.
  const operationReport = (operation: Operation) => operation.State.Result ?? operation.State.Progress;
  const operationKey = (operation: Operation) => `${operation.database}/${operation.Id}`;
</script>

<div class="view">
  <div class="toolbar">
    <div class="states" role="group" aria-label="State">
      {#each states as s (s.name)}
        {const n = $derived(s.name ? matching.filter((operation) => operation.State.Status === s.name).length : matching.length)}
        <button class="button ghost" aria-pressed={s.name === state} onclick={() => setQuery({ state: s.name })}>
          {s.title} <span class="muted">{formatCount(n)}</span>
        </button>
      {/each}
    </div>
    <input
      class="input ml-auto"
      type="search"
      placeholder="Filter"
      aria-label="Filter"
      value={currentRoute.query.filter ?? ""}
      oninput={(event) => setQuery({ filter: event.currentTarget.value })}
    />
  </div>
  <div class="body">
    {#each visible.slice(0, VISIBLE_MAX) as operation (operationKey(operation))}
      <div class="card">
        <OperationStatus {operation} />
        {#if operationReport(operation)}
          <details
            open={currentRoute.query.open === operationKey(operation)}
            ontoggle={(event) => event.currentTarget.open && setQuery({ open: operationKey(operation) })}
          >
            <summary>Details</summary>
            {#if operationReport(operation).Items}<TransferReportView report={operationReport(operation)} />{:else}<pre
                class="mono">{JSON.stringify(operationReport(operation), null, 2)}</pre>{/if}
          </details>
        {/if}
      </div>
    {:else}
      <p class="muted">
        {operations.list.length
          ? "No operations match."
          : "No operations in the last hour. Patches, imports, exports and compactions appear here."}
      </p>
    {/each}
    {#if visible.length > VISIBLE_MAX}<p class="muted">And {pluralize(visible.length - VISIBLE_MAX, "older operation")}.</p>{/if}
  </div>
</div>

<style>
  .states {
    display: flex;
    flex-wrap: wrap;
  }
  [aria-pressed="true"] {
    background: var(--selected-bg);
  }
  [aria-pressed="true"] .muted {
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
    color: var(--muted);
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
