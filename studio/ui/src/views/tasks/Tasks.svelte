<!--
  Lists the tasks of one database or of all: where each sends data, which node owns it, and which
  ones are stuck.
-->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Dialog from "../../components/Dialog.svelte";
  import Pager, { clampPageStart } from "../../components/Pager.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import Tabs from "../../components/Tabs.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { databasePath } from "../../lib/api";
  import { formatCount } from "../../lib/format";
  import { Polled } from "../../lib/polled.svelte";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import TasksOffNotice from "../backups/TasksOffNotice.svelte";
  import LiveIndicator from "../cluster/LiveIndicator.svelte";
  import { watchAll } from "../subscriptions/subscriptions";
  import { attention } from "./attention.svelte";
  import TaskTypePicker from "./TaskTypePicker.svelte";
  import { GROUPS, kindOf, tabs } from "./kinds";
  import { summaryOf, targetOf, type TaskInfo } from "./targets";
  import TaskRow from "./TaskRow.svelte";
  import { summarizeTasks, keyOf, withHealth, type Row, type TaskList } from "./tasks";

  const PAGE_SIZE = 50;
  const DEFINITIONS_MS = 10_000; // polling interval for task definitions, which rarely change

  const database = currentRoute.database;
  const list = new Polled<TaskList>(database ? databasePath(database, "tasks/status") : "admin/cluster/tasks", undefined, 1000);
  const subscriptions = database ? watchAll() : undefined;
  const infos = database ? new Polled<{ OngoingTasks: TaskInfo[] }>(databasePath(database, "tasks"), undefined, DEFINITIONS_MS) : undefined;

  let choosing = $state(false);

  const all = $derived(withHealth(list.value?.Tasks ?? [], subscriptions?.value?.Results));
  const infoByName = $derived(new Map(infos?.value?.OngoingTasks.map((i) => [`${i.TaskType}/${i.TaskName}`, i])));
  const infoOf = ({ task }: Row) => infoByName.get(`${task.Kind}/${task.Name}`);

  const { kind = "", filter = "" } = $derived(currentRoute.query);
  const ofKind = (group: string) => all.filter((r) => !group || kindOf(r.task).group === group);
  const groups = $derived(["", ...GROUPS].filter((group) => group === kind || ofKind(group).length > 0));
  const rows = $derived(ofKind(kind).filter(matches));
  const start = $derived(clampPageStart(Number(currentRoute.query.start), PAGE_SIZE, rows.length));
  const shown = $derived(rows.slice(start, start + PAGE_SIZE));

  function matches(row: Row) {
    const target = targetOf(row, infoOf(row));
    const { Name, Database, ConnectionString } = row.task;
    const texts = [Name, database ? "" : Database, ConnectionString, summaryOf(row, infoOf(row)), target?.title, target?.text];
    return texts.some((text) => text?.toLowerCase().includes(filter.trim().toLowerCase()));
  }

  // headingAt returns the heading above row i of the page, or "". Headings appear only while some
  // task needs attention.
  function headingAt(i: number) {
    if (!rows[0]!.urgency || (i > 0 && !shown[i - 1]!.urgency === !shown[i]!.urgency)) return "";
    return shown[i]!.urgency ? "Need attention" : "All others";
  }

  $effect(() => {
    if (database && list.value) attention.count = all.filter((r) => r.urgency).length;
  });

  const changed = () => Promise.all([list.refresh(), subscriptions?.refresh()]);
</script>

<div class="view">
  {#if database && may("admin")}<Tabs label="Tasks" tabs={tabs()} />{/if}
  <div class="bar">
    {#if database && may("write")}<button class="button main" onclick={() => (choosing = true)}><Plus size={15} /> New task</button>{/if}
    {#if all.length > 0}
      <div class="kinds" role="group" aria-label="Kind of task">
        {#each groups as group (group)}
          <button class="button bare" aria-pressed={group === kind} onclick={() => setQuery({ kind: group, start: null })}>
            {group || "All"} <span class="soft">{formatCount(ofKind(group).length)}</span>
          </button>
        {/each}
      </div>
    {/if}
    <span class="push" title={list.value && `Seen from node ${list.value.NodeTag}`}>
      {#if list.value}<LiveIndicator polled={list} />{/if}
    </span>
    <input
      class="input"
      type="search"
      aria-label="Filter by name or target"
      placeholder="Filter by name or target"
      bind:value={() => filter, (text) => setQuery({ filter: text, start: null })}
    />
  </div>
  <div class="body">
    {#if database}<TasksOffNotice {database} />{/if}
    {#if !list.value}
      {#if list.failure}<ErrorMessage error={list.failure} />{:else}<p class="soft" role="status">Loading tasks…</p>{/if}
    {:else if all.length === 0 && list.value.HasLeader}
      <h2>No tasks yet</h2>
      <p class="soft intro">
        A task is work that one node does for all replicas of a database: it sends data to other systems, takes data in, makes backups, or
        {#if database}<a href={link("keeping")}>deletes expired documents</a>.{:else}deletes expired documents. Open a database to create
          one.{/if}
      </p>
      {#if database}<TaskTypePicker />{/if}
    {:else}
      <StatusSummary {...summarizeTasks(list.value.HasLeader, all)} />
      {#if rows.length > 0}
        <section class="card flush">
          <table>
            <thead>
              <tr>
                <th>Owner</th><th>Task</th><th>Target</th><th>State</th><th>Lag</th><th>Remarks</th>
                <th><span class="hidden-text">Actions</span></th>
              </tr>
            </thead>
            <tbody>
              {#each shown as row, i (keyOf(row.task))}
                {#if headingAt(i)}<tr class="heading"><td colspan="7"><h3>{headingAt(i)}</h3></td></tr>{/if}
                <TaskRow {row} info={infoOf(row)} now={list.seenAt} singleDatabase={database !== ""} onChange={changed} />
              {/each}
            </tbody>
          </table>
        </section>
        <Pager label="tasks" {start} size={PAGE_SIZE} total={rows.length} onMove={(to) => setQuery({ start: to || null })} />
      {:else if all.length > 0}
        <p class="soft">No task matches. <button class="link" onclick={() => setQuery({ kind: null, filter: null })}>Show all</button></p>
      {/if}
    {/if}
  </div>
</div>

{#if choosing}<Dialog title="New task" width={680} close={() => (choosing = false)}><TaskTypePicker /></Dialog>{/if}

<style>
  .kinds {
    display: flex;
    flex-wrap: wrap;
  }
  .kinds .button {
    padding-inline: 8px;
  }
  .kinds .button[aria-pressed="true"] {
    background: var(--chosen);
  }
  input {
    width: 220px;
  }
  .intro {
    margin: 2px 0 14px;
  }
  section {
    container-type: inline-size;
  }
  table {
    width: 100%;
    border-collapse: collapse;
    table-layout: fixed; /* keeps the columns in place while the numbers change */
  }
  th {
    padding: 6px 8px;
    color: var(--soft);
    font-size: var(--small);
    font-weight: 550;
    text-align: left;
  }
  th:nth-child(1) {
    width: 96px;
    padding-left: 14px;
  }
  th:nth-child(2) {
    width: 19%;
  }
  th:nth-child(3) {
    width: 24%;
    padding-left: 55px;
  }
  th:nth-child(4) {
    width: 84px;
  }
  th:nth-child(5) {
    width: 120px;
  }
  th:nth-child(7) {
    width: 78px;
  }
  .heading td {
    padding: 12px 14px 6px;
    border-top: 1px solid var(--line);
  }
  @container (max-width: 900px) {
    table,
    tbody,
    .heading,
    .heading td {
      display: block;
    }
    thead {
      display: none;
    }
    tbody {
      margin-top: -1px;
    }
  }
</style>
