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
    type: string;
    taskType: string;
    form: string;
    name: string;
    check?: () => Promise<TestReport[]>;
    onSelect?: (connection: Connection) => void;
  } = $props();

  const testRun = new TestRun<TestReport[]>();

  let connections = $state.raw<Connection[] | null>(null);
  let editing = $state.raw<{ original?: Connection } | null>(null);

  const current = $derived(connections?.find((c) => c.Name.toLowerCase() === name?.toLowerCase()));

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

<label class="check">
  <span class="soft">Connection string</span>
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
