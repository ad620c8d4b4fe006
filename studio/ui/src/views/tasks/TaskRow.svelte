<!-- One row of the task list: the owner, the task, its target and its status. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { formatAgo, formatCount, formatTime, formatOwnerReason } from "../../lib/format";
  import { may } from "../../lib/session.svelte";
  import NodeBadge from "../cluster/NodeBadge.svelte";
  import { watchSinks } from "../replication/replication";
  import TaskActions from "./TaskActions.svelte";
  import { taskKind, taskLink } from "./kinds";
  import Lag from "./Lag.svelte";
  import Remarks from "./Remarks.svelte";
  import Target from "./Target.svelte";
  import { describeTask, describeTarget, type TaskInfo } from "./targets";
  import type { Row } from "./tasks";

  // info holds the definition of the task, and is missing in the list for all databases. `now` is
  // in Unix milliseconds. singleDatabase is false in the list for all databases, where each row
  // also names its database.
  let {
    row,
    info,
    now,
    singleDatabase,
    onChange,
  }: { row: Row; info?: TaskInfo; now: number; singleDatabase: boolean; onChange: () => unknown } = $props();

  const task = $derived(row.task);
  const kind = $derived(taskKind(task));
  const id = $derived(task.TaskId ?? 0);
  // For a replication hub, hub polls the connected sinks, and sinks holds the names of their
  // databases. For all other tasks, both are undefined.
  const hub = untrack(() => (task.Kind === "PullReplicationAsHub" ? watchSinks(task.Database, () => id) : undefined));
  const sinks = $derived(hub?.value?.OngoingTasks.map((s) => s.DestinationDatabase));
  const target = $derived(describeTarget(row, info, sinks));
  // The line is dashed if the task is failing or halted (an urgency of 2), and solid if data flows.
  // A running hub without sinks transfers nothing, so its line is dotted.
  const lineStyle = $derived(row.urgency === 2 ? "dashed" : row.state === "Running" && sinks?.length !== 0 ? "solid" : "dotted");

  // A position says how far a task has come, in a format that depends on the task type. If it is a
  // timestamp, it is formatted like all other times in the Studio. Any other position is shown as
  // it is.
  const formatPosition = (position: string) => (/^\d{4}-\d\d-\d\dT/.test(position) ? formatTime(position) : position);
</script>

<tr>
  <td class="owner">
    {#key task.Owner}
      <span>
        {#if task.Owner}<NodeBadge tag={task.Owner} />{:else}<span class={task.Paused ? "muted" : "error"}>None</span>{/if}
      </span>
    {/key}
    {#if task.Owner}<div class="muted small">
        {task.State === "Moving" && task.Holder ? `taking over from ${task.Holder}` : formatOwnerReason(task.Why)}
      </div>{/if}
  </td>
  <td class="task">
    <div>
      <kind.icon size={16} />
      <div>
        {#if taskLink(task)}<a href={taskLink(task)}><b>{task.Name}</b></a>{:else}<b>{task.Name}</b>{/if}
        <div class="muted small">{singleDatabase ? "" : `${task.Database}: `}{describeTask(row, info)}</div>
      </div>
    </div>
  </td>
  <td class="target">
    {#if target}<Target {target} {lineStyle} />{:else if task.Position}<div class="position muted small">
        Position: {formatPosition(task.Position)}
      </div>{/if}
  </td>
  <td class="state"><span class="tag {row.tone}">{row.state}</span></td>
  <td class="lag" title={task.Position && `Position: ${task.Position}`}>
    <Lag lag={task.Lag} {now} />
    {#if task.Processed && !task.Lag?.Items}
      <div class="muted small" title={task.LastProgress && `Last ${formatAgo(task.LastProgress, now)}`}>
        {formatCount(task.Processed)} processed
      </div>
    {/if}
  </td>
  <td class="remarks"><Remarks {row} {now} /></td>
  <td class="actions">
    {#if may("admin", task.Database)}<TaskActions
        {task}
        label={singleDatabase ? task.Name : `${task.Name} of ${task.Database}`}
        compact
        {onChange}
      />{/if}
  </td>
</tr>

<style>
  td {
    padding: 7px 8px;
    border-top: 1px solid var(--border);
    overflow-wrap: anywhere;
  }
  .owner {
    padding-left: 14px;
  }
  .owner > span {
    display: inline-block;
    animation: arrive 0.6s ease-out;
  }
  @keyframes arrive {
    from {
      scale: 1.6;
    }
  }
  .task > div {
    display: flex;
    align-items: center;
    gap: 10px;
  }
  .position {
    padding-left: 47px;
  }
  .lag {
    font-variant-numeric: tabular-nums;
  }

  /* Where the columns don't fit, each task is shown as a card. */
  @container (max-width: 900px) {
    tr {
      display: grid;
      grid-template-columns: auto minmax(0, 1fr) auto;
      grid-template-areas: "task task actions" "target target target" "state lag owner" "remarks remarks remarks";
      align-items: center;
      column-gap: 12px;
      padding: 8px 12px;
      border-top: 1px solid var(--border);
    }
    td,
    .owner {
      padding: 2px 0;
      border: 0;
    }
    .owner {
      grid-area: owner;
      text-align: right;
    }
    .task {
      grid-area: task;
    }
    .target {
      grid-area: target;
    }
    .state {
      grid-area: state;
    }
    .lag {
      grid-area: lag;
    }
    .remarks {
      grid-area: remarks;
    }
    .actions {
      grid-area: actions;
      justify-self: end;
    }
  }
</style>
