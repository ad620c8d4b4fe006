<!-- Lets the user select, create, edit and test the connection string of a task. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { notifyError } from "../../lib/notifications.svelte";
  import { TestRun } from "../tasks/test-run.svelte";
  import { readConnections, systemOf, testStored, type Connection, type TestReport } from "./connections";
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

  let list = $state.raw<Connection[] | null>(null);
  let editing = $state.raw<{ before?: Connection } | null>(null);

  const current = $derived(list?.find((c) => c.Name.toLowerCase() === name?.toLowerCase()));

  async function load(requested?: string) {
    list = (await readConnections()).filter((c) => c.Type === type);
    testRun.inputKey = "";
    if (requested) choose(requested);
  }

  function choose(requested: string) {
    name = requested;
    const connection = list?.find((c) => c.Name === requested);
    if (connection) onSelect?.(connection);
  }

  untrack(load).catch((e) => notifyError(e, "Couldn't list the connection strings"));
</script>

<label class="check">
  <span class="soft">Connection string</span>
  <select class="input" required {form} bind:value={() => current?.Name ?? name ?? "", choose}>
    {#if !current}<option value={name ?? ""}>{name || (list?.length === 0 ? "None yet" : "Choose one")}</option>{/if}
    {#each list ?? [] as c (c.Name)}<option value={c.Name}>{c.Name} ({systemOf(c).title})</option>{/each}
  </select>
</label>
<button class="button" aria-label="New connection string" onclick={() => (editing = {})}>New</button>
{#if current}
  <button class="button" aria-label="Edit connection string" onclick={() => (editing = { before: current })}>Edit</button>
  <button class="button" onclick={() => testRun.run(name, check ?? ((signal) => testStored(name, type, signal, taskType)))}>
    Test connection
  </button>
  {#if testRun.busy || testRun.inputKey === name}<TestReports {testRun} />{/if}
{/if}

{#if editing}<EditConnection original={editing.before} {type} all={list ?? []} onSaved={load} close={() => (editing = null)} />{/if}

<style>
  span {
    white-space: nowrap;
  }
  select {
    max-width: 340px;
  }
</style>
