// A task is background work that one node, its owner, performs for all replicas of a database.

import { pluralize } from "../../lib/format";
import type { Tone, HealthSummary } from "../cluster/cluster";
import type { Subscription } from "../subscriptions/subscriptions";

// TaskList is the status of the tasks as one node sees it. NodeTag names that node, and HasLeader
// is true if it is in contact with the leader of the cluster.
export interface TaskList {
  NodeTag: string;
  HasLeader: boolean;
  Tasks: Task[];
}

// Lag describes the work that a task has yet to do.
export interface Lag {
  Items: number;
  More: boolean; // counting stopped early, so Items is a lower bound
  Since: string | null; // when the oldest item became due; null if unknown
}

export interface Task {
  Database: string;
  Kind: string; // the task type; see TASK_KINDS
  Name: string;
  State: "Active" | "Failing" | "Starting" | "Moving" | "Paused" | "Stopped";
  Owner: string | null; // the tag of the node that should run the task
  Why: string; // why Owner is the task's owner, or why the task has none
  // Holder is the node that has claimed the task and has not released it yet. While the task is
  // moving, this is still the previous owner.
  Holder: string | null;
  PreferredNode: string | null;
  Pinned: boolean; // the task never runs on a node other than PreferredNode
  Paused: boolean;
  Position: string | null; // how far the task has come; the format depends on the task type
  Seekable: boolean; // the task can restart from a position, not only from the beginning
  Processed: number;
  LastProgress: string | null; // when the task last made progress
  Lag: Lag | null;
  LastError: { At: string; Node: string; Message: string } | null;

  // The remaining properties are set for ETL, queue sinks and replication.
  TaskId?: number | null;
  ConnectionString?: string | null;
  Target?: { Driver: string | null; Location: string } | null;
  Details?: TaskStatusDetails | null;
}

// TaskStatusDetails is the part of the status that only ETL, queue sink and replication tasks have.
export interface TaskStatusDetails {
  Status: string | null; // Running, Idle, Retrying or Paused
  Reason: string | null; // why the task is retrying or paused
  NextTry: string | null;
  Guarantee: string | null; // a key of GUARANTEES
  Note: string | null;
  DeadLetters: number | null; // the number of items that failed and were set aside
  HeldTombstones: number | null; // the number of tombstones retained until the task has sent them
}

// STATE_TONES holds the color in which each value of TaskHealth.state is shown. Other states, such
// as Idle and Paused, are shown in a neutral color.
export const STATE_TONES: Record<string, Tone> = {
  Active: "success",
  Running: "success",
  Failing: "error",
  Retrying: "error",
  Stopped: "error",
  Starting: "warning",
  Moving: "warning",
};

export const isSubscription = (task: Task) => task.Kind === "Subscription";
export const isBackup = (task: Task) => task.Kind === "Backup";
// isOngoing reports whether the task is an ETL task, a queue sink or a replication task.
export const isOngoing = (task: Task) => Boolean(task.TaskId) && !isSubscription(task) && !isBackup(task);

// qualifiedName returns the name that identifies a task in API requests. If a user chose the name,
// another task may have the same one, so the type is put before it: "Subscription/orders".
export const qualifiedName = (task: Task) =>
  isSubscription(task) || isBackup(task) || isOngoing(task) ? `${task.Kind}/${task.Name}` : task.Name;

// taskKey returns a string that identifies a task among the tasks of all databases.
export const taskKey = (task: Task) => `${task.Database}/${qualifiedName(task)}`;

// TaskHealth combines Task.State, which every task has, with the more detailed status of a
// subscription or of a task with TaskStatusDetails. A task is halted if the server paused it or if
// it is stopped.
export interface TaskHealth {
  state: string; // the state to display
  tone: Tone;
  reason: string; // why the task is retrying or halted, or ""
  deadLetters: number;
  urgency: number; // 2 if the task is failing or halted, 1 if it has dead letters, else 0
}

// taskHealth shows the detailed state of a task that is active or failing, and Task.State
// otherwise. subscription is the status of the subscription, if the task is one.
export function taskHealth(task: Task, subscription?: Subscription): TaskHealth {
  const detailedState = task.Details?.Status ?? (subscription?.State === "NoWorker" ? "Waiting" : subscription?.State);
  const state =
    (task.State === "Active" || task.State === "Failing") && detailedState && detailedState !== "Disabled" ? detailedState : task.State;
  const reason = task.State === "Stopped" ? task.Why : (task.Details?.Reason ?? subscription?.Reason ?? "");
  const deadLetters = task.Details?.DeadLetters ?? subscription?.DeadLetters ?? 0;
  // A pause with a reason came from the server, because a user cannot give a reason.
  const isPausedByServer = state === "Paused" && reason !== "";
  const tone = isPausedByServer ? "error" : (STATE_TONES[state] ?? "");
  return { state, tone, reason, deadLetters, urgency: tone === "error" || task.State === "Failing" ? 2 : deadLetters > 0 ? 1 : 0 };
}

// withHealth pairs each task with its health, most urgent first.
export function withHealth(tasks: Task[], subscriptions: Subscription[] = []) {
  const byName = new Map(subscriptions.map((s) => [s.SubscriptionName, s]));
  return tasks
    .map((task) => {
      const subscription = isSubscription(task) ? byName.get(task.Name) : undefined;
      const health = taskHealth(task, subscription);
      // Only the broker knows how many messages are waiting for a queue sink, so the lag is unknown
      // unless the sink is running or idle.
      const lagUnknown = task.Kind === "QueueSink" && health.tone !== "success" && health.state !== "Idle";
      return { task: lagUnknown ? { ...task, Lag: null } : task, subscription, ...health };
    })
    .sort((a, b) => b.urgency - a.urgency);
}

// Row is a row of the task list: a task, its subscription status if any, and its TaskHealth.
export type Row = ReturnType<typeof withHealth>[number];

export function summarizeTasks(hasLeader: boolean, rows: Row[]): HealthSummary {
  if (!hasLeader)
    return {
      good: false,
      bad: true,
      title: "This node has no contact with a leader",
      text: "It runs no tasks until it has, and this list may be out of date.",
    };
  const text = "Each task has one owner. If that node is away, another one continues where it stopped.";
  const stuck = rows.filter((r) => r.urgency).length;
  if (stuck)
    return { good: false, title: `${stuck} of ${pluralize(rows.length, "task")} ${stuck === 1 ? "needs" : "need"} attention`, text };
  const paused = rows.filter((r) => r.task.Paused).length;
  return { good: true, title: paused ? `No task is failing, ${paused} paused` : "No task is failing", text };
}

// GUARANTEES describes the delivery guarantees, by TaskStatusDetails.Guarantee.
export const GUARANTEES: Record<string, { title: string; text: string }> = {
  ExactlyOnce: { title: "Exactly once", text: "The position is committed together with each batch." },
  Idempotent: { title: "Idempotent", text: "After a failure a batch may be sent again, which leaves the same state." },
  AtLeastOnce: { title: "At least once", text: "After a failure a batch may arrive twice." },
};
