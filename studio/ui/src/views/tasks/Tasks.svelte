<!--
  Lists the tasks of one database or of all: where each sends data, which node owns it, and which
  ones are stuck.
-->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Dialog from "../../components/Dialog.svelte";
  import Pager, { clampPageStart } from "../../components/Pager.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { databasePath } from "../../lib/api";
  import { formatCount } from "../../lib/format";
  import { PolledResource } from "../../lib/polled.svelte";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import TasksOffNotice from "../backups/TasksOffNotice.svelte";
  import LiveIndicator from "../cluster/LiveIndicator.svelte";
  import { watchSubscriptions } from "../subscriptions/subscriptions";
  import { taskAlerts } from "./attention.svelte";
  import TaskTypePicker from "./TaskTypePicker.svelte";
  import { GROUPS, taskKind } from "./kinds";
  import { describeTask, describeTarget, type TaskInfo } from "./targets";
  import TaskRow from "./TaskRow.svelte";
  import { summarizeTasks, taskKey, withHealth, type Row, type TaskList } from "./tasks";

  const PAGE_SIZE = 50;
  const DEFINITIONS_POLL_MS = 10_000; // polling interval for task definitions, which rarely change

  // database is "" in the list for all databases. That list shows only the status of the tasks: it
  // loads neither the status of subscriptions nor the definitions (infos).
  const database = currentRoute.database;
  const polled = new PolledResource<TaskList>(database ? databasePath(database, "tasks/status") : "admin/cluster/tasks", undefined, 1000);
  const subscriptions = database ? watchSubscriptions() : undefined;
  const infos = database
    ? new PolledResource<{ OngoingTasks: TaskInfo[] }>(databasePath(database, "tasks"), undefined, DEFINITIONS_POLL_MS)
    : undefined;

  let showTypePicker = $state(false);

  const allRows = $derived(withHealth(polled.value?.Tasks ?? [], subscriptions?.value?.Results));
  const infoByName = $derived(new Map(infos?.value?.OngoingTasks.map((i) => [`${i.TaskType}/${i.TaskName}`, i])));
  const findInfo = ({ task }: Row) => infoByName.get(`${task.Kind}/${task.Name}`);

  // The URL parameter "kind" holds one of GROUPS, not a task type. The empty group stands for all
  // tasks.
  const { kind = "", filter = "" } = $derived(currentRoute.query);
  const rowsInGroup = (group: string) => allRows.filter((r) => !group || taskKind(r.task).group === group);
  const groups = $derived(["", ...GROUPS].filter((group) => group === kind || rowsInGroup(group).length > 0));
  const rows = $derived(rowsInGroup(kind).filter(matchesFilter));
  const start = $derived(clampPageStart(Number(currentRoute.query.start), PAGE_SIZE, rows.length));
  const pageRows = $derived(rows.slice(start, start + PAGE_SIZE));

  function matchesFilter(row: Row) {
    const target = describeTarget(row, findInfo(row));
    const { Name, Database, ConnectionString } = row.task;
    const texts = [Name, database ? "" : Database, ConnectionString, describeTask(row, findInfo(row)), target?.title, target?.text];
    return texts.some((text) => text?.toLowerCase().includes(filter.trim().toLowerCase()));
  }

  // headingAt returns the heading above row i of the page, or "". The rows that need attention
  // (urgency > 0) are sorted first, and there are no headings unless the list has such a row. A
  // heading is shown above the first row of the page, and above the first row that needs no
  // attention.
  function headingAt(i: number) {
    if (!rows[0]!.urgency || (i > 0 && !pageRows[i - 1]!.urgency === !pageRows[i]!.urgency)) return "";
    return pageRows[i]!.urgency ? "Need attention" : "All others";
  }

  // Keep the badge in the menu consistent with this list.
  $effect(() => {
    if (database && polled.value) taskAlerts.count = allRows.filter((r) => r.urgency).length;
  });

  const refresh = () => Promise.all([polled.refresh(), subscriptions?.refresh()]);
</script>

<div class="view">
  <div class="toolbar">
    {#if database && may("write")}<button class="button primary" onclick={() => (showTypePicker = true)}>
        <Plus size={15} /> New task
      </button>{/if}
    {#if allRows.length > 0}
      <div class="type-filter" role="group" aria-label="Kind of task">
        {#each groups as group (group)}
          <button class="button ghost" aria-pressed={group === kind} onclick={() => setQuery({ kind: group, start: null })}>
            {group || "All"} <span class="muted">{formatCount(rowsInGroup(group).length)}</span>
          </button>
        {/each}
      </div>
    {/if}
    <span class="ml-auto" title={polled.value && `Seen from node ${polled.value.NodeTag}`}>
      {#if polled.value}<LiveIndicator {polled} />{/if}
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
    {#if !polled.value}
      {#if polled.failure}<ErrorMessage error={polled.failure} />{:else}<p class="muted" role="status">Loading tasks…</p>{/if}
    {:else if allRows.length === 0 && polled.value.HasLeader}
      <h2>No tasks yet</h2>
      <p class="muted intro">
        A task is work that one node does for all replicas of a database: it sends data to other systems, takes data in, makes backups, or
        {#if database}<a href={link("keeping")}>deletes expired documents</a>.{:else}deletes expired documents. Open a database to create
          one.{/if}
      </p>
      {#if database}<TaskTypePicker />{/if}
    {:else}
      <StatusSummary {...summarizeTasks(polled.value.HasLeader, allRows)} />
      {#if rows.length > 0}
        <section class="card flush">
          <table>
            <thead>
              <tr>
                <th>Owner</th><th>Task</th><th>Target</th><th>State</th><th>Lag</th><th>Remarks</th>
                <th><span class="visually-hidden">Actions</span></th>
              </tr>
            </thead>
            <tbody>
              {#each pageRows as row, i (taskKey(row.task))}
                {#if headingAt(i)}<tr class="heading"><td colspan="7"><h3>{headingAt(i)}</h3></td></tr>{/if}
                <TaskRow {row} info={findInfo(row)} now={polled.receivedAt} singleDatabase={database !== ""} onChange={refresh} />
              {/each}
            </tbody>
          </table>
        </section>
        <Pager label="tasks" {start} size={PAGE_SIZE} total={rows.length} onMove={(to) => setQuery({ start: to || null })} />
      {:else if allRows.length > 0}
        <p class="muted">No task matches. <button class="link" onclick={() => setQuery({ kind: null, filter: null })}>Show all</button></p>
      {/if}
    {/if}
  </div>
</div>

{#if showTypePicker}<Dialog title="New task" width={680} close={() => (showTypePicker = false)}><TaskTypePicker /></Dialog>{/if}

<style>
  .type-filter {
    display: flex;
    flex-wrap: wrap;
  }
  .type-filter .button {
    padding-inline: 8px;
  }
  .type-filter .button[aria-pressed="true"] {
    background: var(--selected-bg);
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
    color: var(--muted);
    font-size: var(--font-size-sm);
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
    border-top: 1px solid var(--border);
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
