// The backup status of a database as the API reports it, and its summary for users. A backup is
// "proven" once a restore drill (a test restore) has restored and checked it.

import { get, databasePath, post, type Query } from "../../lib/api";
import type { HealthSummary } from "../cluster/cluster";
import type { Task } from "../tasks/tasks";
import type { Definition } from "./definition";
import type { TargetKind } from "./targets";
import { formatLocal, parseTime, formatSince } from "./times";

export interface Status {
  Now: string;
  LastProven: string | null;
  Warnings: { Kind: string; TaskId?: number; Text: string }[]; // most severe first
  Tasks: Schedule[];
}

export interface Schedule {
  TaskId: number;
  Name: string;
  ServerWide: boolean;
  Disabled: boolean;
  State: Task["State"];
  Owner: string | null;
  Why: string;
  Live: boolean; // false if the owner node did not respond, and this is its last saved state
  Definition: Definition;
  NextFull: string | null;
  NextIncremental: string | null;
  RetryAt: string | null;
  DelayUntil: string | null;
  LastFull: string | null;
  LastIncremental: string | null;
  LastError: { At: string; Node: string; Message: string } | null;
  Running: Running | null;
  Targets: Target[];
  Drills: Drill[]; // newest first
  Verification: { At: string; Ok: boolean; Files: number; Bytes: number; Damaged: string[]; Error: string | null } | null;
}

export type BackupAction = "Full" | "Incremental" | "Drill" | "Verify";

export interface Running {
  Kind: BackupAction;
  OperationId: number;
  Node: string;
  Started: string;
  Progress: { Phase: string; DoneBytes: number; TotalBytes: number } | null;
}

export interface Target {
  Target: TargetKind;
  Location: string;
  LastFull: string | null;
  LastIncremental: string | null;
  RestorableUntil: string | null;
  UnprotectedSec: number | null; // null without a continuous log
  Gaps: { From: string; To: string | null; Reason: string }[];
  Error: string | null;
}

export interface Drill {
  At: string;
  Target: TargetKind;
  Ok: boolean;
  Summary: string;
  DurationInMs: number;
  Error: string | null;
}

export const ACTION_TITLES: Record<BackupAction, string> = {
  Full: "Full backup",
  Incremental: "Incremental backup",
  Drill: "Restore drill",
  Verify: "Verification",
};

const parseTimes = (times: (string | null)[]) => times.filter((t) => t !== null).map(parseTime);

// latestTime and earliestTime return undefined if all times are null.
export const latestTime = (times: (string | null)[]) => parseTimes(times).sort((a, b) => b - a)[0];
export const earliestTime = (times: (string | null)[]) => parseTimes(times).sort((a, b) => a - b)[0];

export const lastBackupTime = (items: { LastFull: string | null; LastIncremental: string | null }[]) =>
  latestTime(items.flatMap((item) => [item.LastFull, item.LastIncremental]));

// unprotectedDuration returns the age, in milliseconds, of the oldest write that may be missing
// from a target. It returns undefined before the target's first backup.
export function unprotectedDuration(s: Schedule, t: Target, now: number): number | undefined {
  if (!t.LastFull) return undefined;
  const isShipping = t.UnprotectedSec !== null && s.Live && !s.Disabled;
  return isShipping ? t.UnprotectedSec! * 1000 : Math.max(0, now - latestTime([t.LastFull, t.LastIncremental, t.RestorableUntil])!);
}

const WARNINGS: Record<string, { title: string; bad: boolean }> = {
  NoSchedule: { title: "No backups are scheduled", bad: false },
  NotProven: { title: "No recent backup is proven by a restore drill", bad: false },
  Failed: { title: "The last backup failed", bad: true },
  Unprotected: { title: "The latest writes are not backed up", bad: false },
  Gap: { title: "Some restore points are missing", bad: false },
  DrillFailed: { title: "The last restore drill failed", bad: true },
  VerifyFailed: { title: "Verification found a problem", bad: true },
  NotRunning: { title: "A schedule is not running", bad: false },
};

export function summarizeBackups(database: string, { Now, LastProven, Warnings, Tasks }: Status): HealthSummary {
  const last = lastBackupTime(Tasks);
  const [worst] = Warnings;
  const isBad = worst && WARNINGS[worst.Kind]?.bad;
  if (last === undefined && !isBad)
    return Tasks.some((s) => s.Running)
      ? { good: false, title: "The first backup is running", text: `You can restore ${database} as soon as it is complete.` }
      : { good: false, title: `${database} has no backup yet`, text: worst?.Text ?? "Back up now, or wait for the schedule." };
  if (worst) return { good: false, title: "Backups need attention", ...WARNINGS[worst.Kind], text: worst.Text };
  const isContinuous = Tasks.some((s) => s.Definition.Continuous && !s.Disabled);
  const title = isContinuous
    ? `You can restore ${database} to any moment on the timeline`
    : `You can restore ${database} as it was at ${formatLocal(last!)}`;
  if (!LastProven) return { good: false, title, text: "No restore drill has proven it yet." };
  return {
    good: true,
    title,
    text: `Proven ${formatSince(parseTime(LastProven), parseTime(Now))}: a restore drill restored a backup and checked its contents.`,
  };
}

const ROUTES: Record<BackupAction, [path: string, query: Query]> = {
  Full: ["admin/backup/database", { isFullBackup: true }],
  Incremental: ["admin/backup/database", { isFullBackup: false }],
  Drill: ["admin/backups/drill", {}],
  Verify: ["admin/backups/verify", {}],
};

// startAction starts a backup, drill or verification, and returns the ID of the operation.
export async function startAction(database: string, schedule: Schedule, action: BackupAction): Promise<number> {
  const [path, query] = ROUTES[action];
  return (await post(databasePath(database, path), { query: { ...query, taskId: schedule.TaskId } })).OperationId;
}

const POLL_MS = 1000;

// waitForBackupOperation polls an operation of a schedule until it ends. The operation runs on the
// owner node, so it may be missing from this node's list of operations.
export async function waitForBackupOperation(
  database: string,
  id: number,
): Promise<{ Status: "Completed" | "Faulted" | "Canceled"; Result?: any }> {
  for (;;) {
    const state = await get(databasePath(database, "operations/state"), { query: { id } });
    if (state.Status !== "InProgress") return state;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
