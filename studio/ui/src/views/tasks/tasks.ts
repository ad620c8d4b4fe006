// A task is background work that one node, its owner, performs for all replicas of a database.

import { pluralize } from "../../lib/format";
import type { Tone, HealthSummary } from "../cluster/cluster";
import type { Subscription } from "../subscriptions/subscriptions";

export interface TaskList {
  NodeTag: string;
  HasLeader: boolean;
  Tasks: Task[];
}

export interface Lag {
  Items: number;
  More: boolean;
  Since: string | null;
}

export interface Task {
  Database: string;
  Kind: string;
  Name: string;
  State: "Active" | "Failing" | "Starting" | "Moving" | "Paused" | "Stopped";
  Owner: string | null;
  Why: string; // the reason for the choice of owner, or for being stopped
  Holder: string | null; // still the previous owner while the task is moving
  PreferredNode: string | null;
  Pinned: boolean;
  Paused: boolean;
  Position: string | null;
  Seekable: boolean;
  Processed: number;
  LastProgress: string | null;
  Lag: Lag | null;
  LastError: { At: string; Node: string; Message: string } | null;

  // The remaining properties are set for ETL, queue sinks and replication.
  TaskId?: number | null;
  ConnectionString?: string | null;
  Target?: { Driver: string | null; Location: string } | null;
  Details?: Details | null;
}

export interface Details {
  Status: string | null; // Running, Idle, Retrying or Paused
  Reason: string | null;
  NextTry: string | null;
  Guarantee: string | null;
  Note: string | null;
  DeadLetters: number | null;
  HeldTombstones: number | null;
}

export const STATE_TONES: Record<string, Tone> = {
  Active: "good",
  Running: "good",
  Failing: "bad",
  Retrying: "bad",
  Stopped: "bad",
  Starting: "warn",
  Moving: "warn",
};

export const isSubscription = (task: Task) => task.Kind === "Subscription";
export const isBackup = (task: Task) => task.Kind === "Backup";
// isOngoing reports whether the task is an ETL task, a queue sink or a replication task.
export const isOngoing = (task: Task) => Boolean(task.TaskId) && !isSubscription(task) && !isBackup(task);

// qualifiedName returns the name that identifies a task in API routes. It includes the type for
// user-named tasks, whose names may collide with other tasks.
export const qualifiedName = (task: Task) =>
  isSubscription(task) || isBackup(task) || isOngoing(task) ? `${task.Kind}/${task.Name}` : task.Name;

export const taskKey = (task: Task) => `${task.Database}/${qualifiedName(task)}`;

// TaskHealth combines the cluster's state of a task with the status that is specific to its type.
export interface TaskHealth {
  state: string;
  tone: Tone;
  reason: string;
  deadLetters: number;
  urgency: number; // 2 if the task is failing or halted, 1 if it has dead letters, else 0
}

export function taskHealth(task: Task, subscription?: Subscription): TaskHealth {
  const detailedState = task.Details?.Status ?? (subscription?.State === "NoWorker" ? "Waiting" : subscription?.State);
  const state =
    (task.State === "Active" || task.State === "Failing") && detailedState && detailedState !== "Disabled" ? detailedState : task.State;
  const reason = task.State === "Stopped" ? task.Why : (task.Details?.Reason ?? subscription?.Reason ?? "");
  const deadLetters = task.Details?.DeadLetters ?? subscription?.DeadLetters ?? 0;
  // A pause with a reason comes from the server, because users give no reason.
  const isHalted = state === "Paused" && reason !== "";
  const tone = isHalted ? "bad" : (STATE_TONES[state] ?? "");
  return { state, tone, reason, deadLetters, urgency: tone === "bad" || task.State === "Failing" ? 2 : deadLetters > 0 ? 1 : 0 };
}

// withHealth pairs each task with its health, most urgent first.
export function withHealth(tasks: Task[], subscriptions: Subscription[] = []) {
  const byName = new Map(subscriptions.map((s) => [s.SubscriptionName, s]));
  return tasks
    .map((task) => {
      const subscription = isSubscription(task) ? byName.get(task.Name) : undefined;
      const health = taskHealth(task, subscription);
      // only the broker knows how many messages are waiting
      const lagUnknown = task.Kind === "QueueSink" && health.tone !== "good" && health.state !== "Idle";
      return { task: lagUnknown ? { ...task, Lag: null } : task, subscription, ...health };
    })
    .sort((a, b) => b.urgency - a.urgency);
}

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

export const GUARANTEES: Record<string, { title: string; text: string }> = {
  ExactlyOnce: { title: "Exactly once", text: "The position is committed together with each batch." },
  Idempotent: { title: "Idempotent", text: "After a failure a batch may be sent again, which leaves the same state." },
  AtLeastOnce: { title: "At least once", text: "After a failure a batch may arrive twice." },
};
