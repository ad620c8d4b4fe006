<!-- Lets the user select, create, edit and test the connection string of a task. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { notifyError } from "../../lib/notifications.svelte";
  import { TestRun } from "../tasks/test-run.svelte";
  import { loadConnections, findSystem, testSavedConnection, type Connection, type TestReport } from "./connections";
  import EditConnection from "./EditConnection.svelte";
  import TestReports from "./TestReports.svelte";

  let {
    type,
    taskType,
    form,
    name = $bindable(),
    check,
    onSelect,
  }: {
    type: string; // the type of connection strings to offer, such as "Sql"
    taskType: string; // the kind of task for which the connection is tested
    form: string; // the ID of the HTML form that the select element belongs to
    name: string; // the name of the selected connection string
    check?: () => Promise<TestReport[]>; // replaces the default test of the connection
    onSelect?: (connection: Connection) => void;
  } = $props();

  const testRun = new TestRun<TestReport[]>();

  let connections = $state.raw<Connection[] | null>(null);
  // editing is set while the EditConnection dialog is open. original is missing for a new
  // connection string.
  let editing = $state.raw<{ original?: Connection } | null>(null);

  const current = $derived(connections?.find((c) => c.Name.toLowerCase() === name?.toLowerCase()));

  // load reloads the connection strings, and selects the one whose name is `requested`, if given.
  // It also hides the result of the last test, because the settings may have changed.
  async function load(requested?: string) {
    connections = (await loadConnections()).filter((c) => c.Type === type);
    testRun.inputKey = "";
    if (requested) selectConnection(requested);
  }

  function selectConnection(requested: string) {
    name = requested;
    const connection = connections?.find((c) => c.Name === requested);
    if (connection) onSelect?.(connection);
  }

  untrack(load).catch((e) => notifyError(e, "Couldn't list the connection strings"));
</script>

<label class="checkbox-label">
  <span class="muted">Connection string</span>
  <select class="input" required {form} bind:value={() => current?.Name ?? name ?? "", selectConnection}>
    {#if !current}<option value={name ?? ""}>{name || (connections?.length === 0 ? "None yet" : "Choose one")}</option>{/if}
    {#each connections ?? [] as c (c.Name)}<option value={c.Name}>{c.Name} ({findSystem(c).title})</option>{/each}
  </select>
</label>
<button class="button" aria-label="New connection string" onclick={() => (editing = {})}>New</button>
{#if current}
  <button class="button" aria-label="Edit connection string" onclick={() => (editing = { original: current })}>Edit</button>
  <button class="button" onclick={() => testRun.run(name, check ?? ((signal) => testSavedConnection(name, type, signal, taskType)))}>
    Test connection
  </button>
  {#if testRun.busy || testRun.inputKey === name}<TestReports {testRun} />{/if}
{/if}

{#if editing}<EditConnection
    original={editing.original}
    {type}
    existing={connections ?? []}
    onSaved={load}
    close={() => (editing = null)}
  />{/if}

<style>
  span {
    white-space: nowrap;
  }
  select {
    max-width: 340px;
  }
</style>
