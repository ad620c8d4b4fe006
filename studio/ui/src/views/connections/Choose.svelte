<!-- Lets the user select, create, edit and test the connection string of a task. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { problem } from "../../lib/notices.svelte";
  import { Trial } from "../tasks/trial.svelte";
  import { readConnections, systemOf, testStored, type Connection, type Report } from "./connections";
  import EditConnection from "./EditConnection.svelte";
  import Reports from "./Reports.svelte";

  let {
    type,
    taskType,
    form,
    name = $bindable(),
    check,
    chosen,
  }: {
    type: string;
    taskType: string;
    form: string;
    name: string;
    check?: () => Promise<Report[]>;
    chosen?: (connection: Connection) => void;
  } = $props();

  const trial = new Trial<Report[]>();

  let list = $state.raw<Connection[] | null>(null);
  let editing = $state.raw<{ before?: Connection } | null>(null);

  const current = $derived(list?.find((c) => c.Name.toLowerCase() === name?.toLowerCase()));

  async function load(wanted?: string) {
    list = (await readConnections()).filter((c) => c.Type === type);
    trial.of = "";
    if (wanted) choose(wanted);
  }

  function choose(wanted: string) {
    name = wanted;
    const connection = list?.find((c) => c.Name === wanted);
    if (connection) chosen?.(connection);
  }

  untrack(load).catch((e) => problem(e, "Couldn't list the connection strings"));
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
  <button class="button" onclick={() => trial.run(name, check ?? ((signal) => testStored(name, type, signal, taskType)))}>
    Test connection
  </button>
  {#if trial.busy || trial.of === name}<Reports {trial} />{/if}
{/if}

{#if editing}<EditConnection before={editing.before} {type} all={list ?? []} saved={load} close={() => (editing = null)} />{/if}

<style>
  span {
    white-space: nowrap;
  }
  select {
    max-width: 340px;
  }
</style>
