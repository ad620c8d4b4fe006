// The backup status of a database as the API reports it, and its summary for users. A backup is
// "proven" once a restore drill (a test restore) has restored and checked it.

import { get, databasePath, post, type QueryParams } from "../../lib/api";
import type { HealthSummary } from "../cluster/cluster";
import type { Task } from "../tasks/tasks";
import type { Definition } from "./definition";
import type { TargetKind } from "./targets";
import { formatLocal, parseTime, formatSince } from "./times";

export interface BackupStatus {
  Now: string; // the server's current time
  LastProven: string | null; // when a restore drill last passed
  Warnings: { Kind: string; TaskId?: number; Text: string }[]; // most severe first
  Tasks: Schedule[];
}

// Schedule is the definition and the status of one backup task.
export interface Schedule {
  TaskId: number;
  Name: string;
  ServerWide: boolean;
  Disabled: boolean;
  State: Task["State"];
  Owner: string | null; // the tag of the node that runs the task
  Why: string; // why that node is the owner, or why the task has none
  Live: boolean; // false if the owner node did not respond, and this is its last saved state
  Definition: Definition;
  NextFull: string | null;
  NextIncremental: string | null;
  RetryAt: string | null; // when the task tries again after a failure
  DelayUntil: string | null; // no scheduled backup starts before this time
  LastFull: string | null;
  LastIncremental: string | null;
  LastError: { At: string; Node: string; Message: string } | null;
  Running: RunningBackup | null;
  Targets: Target[];
  Drills: Drill[]; // newest first
  Verification: { At: string; Ok: boolean; Files: number; Bytes: number; Damaged: string[]; Error: string | null } | null;
}

export type BackupAction = "Full" | "Incremental" | "Drill" | "Verify";

// RunningBackup describes the backup, drill or verification that is in progress.
export interface RunningBackup {
  Kind: BackupAction;
  OperationId: number;
  Node: string;
  Started: string;
  Progress: { Phase: string; DoneBytes: number; TotalBytes: number } | null;
}

// Target is the status of one place where a schedule stores its backups.
export interface Target {
  Target: TargetKind;
  Location: string;
  LastFull: string | null;
  LastIncremental: string | null;
  RestorableUntil: string | null; // all commits before this time can be restored
  // The age of the oldest write that has not reached the target. It is null unless the backup is
  // continuous, that is, unless it ships the log of transactions as they commit.
  UnprotectedSec: number | null;
  // The periods without restore points, oldest first. To is null if the gap has not ended.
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

// lastBackupTime returns the time of the newest backup of the given schedules or targets, in Unix
// milliseconds. It returns undefined if they have no backup.
export const lastBackupTime = (items: { LastFull: string | null; LastIncremental: string | null }[]) =>
  latestTime(items.flatMap((item) => [item.LastFull, item.LastIncremental]));

// unprotectedDuration returns the age, in milliseconds, of the oldest write that may be missing
// from a target. It returns undefined before the target's first backup. While the log is being
// shipped, the owner node reports this age. Otherwise, any write after the target's newest restore
// point may be missing.
export function unprotectedDuration(s: Schedule, t: Target, now: number): number | undefined {
  if (!t.LastFull) return undefined;
  const isShipping = t.UnprotectedSec !== null && s.Live && !s.Disabled;
  return isShipping ? t.UnprotectedSec! * 1000 : Math.max(0, now - latestTime([t.LastFull, t.LastIncremental, t.RestorableUntil])!);
}

// WARNINGS maps each Kind in BackupStatus.Warnings to its title. `bad` is true for a kind that is
// shown as an error rather than as a warning.
const WARNINGS: Record<string, { title: string; bad: boolean }> = {
  NoSchedule: { title: "No backups are scheduled", bad: false },
  NotProven: { title: "No recent backup is proven by a restore drill", bad: false },
  Failed: { title: "The last backup failed", bad: true },
  Unprotected: { title: "The latest writes are not backed up", bad: false },
  Gap: { title: "Some restore points are missing", bad: false },
  DrillFailed: { title: "The last restore drill failed", bad: true },
  VerifyFailed: { title: "Verification found a problem", bad: true },
  NotLocked: { title: "Backup files are not locked", bad: false },
  NotRunning: { title: "A schedule is not running", bad: false },
};

// summarizeBackups returns the most severe problem with the backups of a database or, if there is
// none, the state to which the database can be restored.
export function summarizeBackups(database: string, { Now, LastProven, Warnings, Tasks }: BackupStatus): HealthSummary {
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

const ROUTES: Record<BackupAction, [path: string, query: QueryParams]> = {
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

// waitForBackupOperation polls the state of an operation that startAction started, until it ends.
// It requests the operation by its ID, because the operation runs on the schedule's owner, and so
// may be missing from the list of operations of the node that serves the Studio.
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
