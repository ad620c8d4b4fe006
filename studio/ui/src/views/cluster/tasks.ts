// Work that one node does for a whole database group.

import { many } from "../../lib/format";
import type { Tone, Verdict } from "./cluster";

export interface TaskList {
  NodeTag: string;
  HasLeader: boolean;
  Tasks: Task[];
}

export interface Task {
  Database: string;
  Kind: string;
  Name: string;
  State: "Active" | "Failing" | "Starting" | "Moving" | "Paused" | "Stopped";
  Owner: string | null;
  Why: string;
  Holder: string | null; // still the former owner while it is moving
  PreferredNode: string | null;
  Pinned: boolean;
  Paused: boolean;
  Position: string | null;
  Seekable: boolean;
  Processed: number;
  LastProgress: string | null;
  Lag: { Items: number; More: boolean; Since: string | null } | null;
  LastError: { At: string; Node: string; Message: string } | null;
}

export const TONES: Record<Task["State"], Tone> = {
  Active: "good",
  Failing: "bad",
  Stopped: "bad",
  Starting: "warn",
  Moving: "warn",
  Paused: "",
};

export const isSubscription = (t: Task) => t.Kind === "Subscription";
export const isBackup = (t: Task) => t.Kind === "Backup";

// nameOf is what routes know a task by: a subscription or a backup may have the name of another task.
export const nameOf = (t: Task) => (isSubscription(t) || isBackup(t) ? `${t.Kind}/${t.Name}` : t.Name);

export const keyOf = (t: Task) => `${t.Database}/${nameOf(t)}`;

export const needsAttention = (t: Task) => TONES[t.State] === "bad";

export function judgeTasks({ HasLeader, Tasks }: TaskList): Verdict {
  if (!HasLeader)
    return {
      good: false,
      bad: true,
      title: "This node has no contact with a leader",
      text: "It runs no tasks until it has, and this list may be out of date.",
    };
  const text = "Each task has one owner. If that node is away, another one continues where it stopped.";
  const stuck = Tasks.filter(needsAttention).length;
  if (stuck) return { good: false, title: `${stuck} of ${many(Tasks.length, "task")} ${stuck === 1 ? "needs" : "need"} attention`, text };
  const paused = Tasks.filter((t) => t.Paused).length;
  return { good: true, title: paused ? `No task is failing, ${paused} paused` : "No task is failing", text };
}
