// Lists the restore points of a backup target, and resolves the user's choice to a restore request.
//
// A restore point is a state of a database that can be restored: a backup, or a transaction in the
// log that a continuous backup ships. A chain is a full backup with its incremental backups. A
// timeline is one history of transactions; a restore, a compaction or a new owner of the backup
// task starts another, so a transaction number can occur in several timelines.

import { post } from "../../lib/api";
import { formatBytes, formatCount } from "../../lib/format";
import { toIsoString, formatLongDuration, formatLocal, parseTime, formatPrecise, parseTimeInput } from "./times";

// BackupSource is the location of the backups, as the routes under admin/restore expect it.
export type BackupSource = Record<string, unknown>;

export interface Backup {
  at: number; // in Unix milliseconds, like all times in this file
  full: boolean; // false for an incremental backup
  logical: boolean; // an export file, not a snapshot; it belongs to no timeline
  chain: string; // the folder of the backup's chain
  file: string;
  timeline: string;
  transaction: number; // the number of the last transaction that the backup contains
  task: number; // the ID of the schedule that made the backup
  bytes: number;
  proven?: boolean; // a restore drill has restored and checked this backup's chain
  problem?: string; // why the backup cannot be restored, or the name of its damaged file
}

// LogRange is a period in which every transaction can be restored. In Lane.gaps, it is instead a
// period with no restore point between its ends.
export interface LogRange {
  timeline: string;
  from: number;
  to: number;
  first: number; // first and last are transaction numbers
  last: number;
}

// Lane holds the restore points of one database in one target, oldest first. RestoreTimeline draws
// each lane as one row.
export interface Lane {
  key: string; // unique among the lanes that are shown together
  name: string; // the label of the row
  note: string; // the text below the label
  database: string;
  source: BackupSource;
  backups: Backup[];
  spans: LogRange[]; // the periods that the log covers
  gaps: LogRange[];
  idleUntil?: number; // nothing was written between the newest restore point and this time
}

// RestorePointList holds the restore points of all databases in one backup location.
export interface RestorePointList {
  lanes: Lane[];
  problems: string[];
  needsKey?: boolean; // some files are encrypted with a key that was not given
}

export async function listRestorePoints(source: BackupSource): Promise<RestorePointList> {
  const { Location, Databases, Problems, NeedsKey } = await post("admin/restore/points", { body: source });
  const parseRanges = (all: any[]): LogRange[] =>
    all
      .map((s) => ({
        timeline: s.Timeline,
        from: parseTime(s.From.Time),
        to: parseTime(s.To.Time),
        first: s.From.Transaction,
        last: s.To.Transaction,
      }))
      .sort((a, b) => a.to - b.to);
  const parseBackup = (b: any): Backup => ({
    at: parseTime(b.Time),
    full: b.Full,
    logical: b.Kind === "Logical",
    chain: b.Chain,
    file: b.FileName,
    timeline: b.Timeline,
    transaction: b.Transaction,
    task: b.TaskId,
    bytes: b.Bytes,
    problem: b.Problem,
  });
  // A log range starts at the last write before its first backup. Drawn that way, it would suggest
  // that there is a log from before that backup, so start it at the backup.
  const clampToBackup = (s: LogRange, backups: any[]): LogRange => {
    const base = backups.find((b) => b.Timeline === s.timeline && b.Transaction === s.first);
    return base ? { ...s, from: Math.min(s.to, parseTime(base.Time)) } : s;
  };
  const lanes = Databases.map((d: any): Lane => ({
    key: d.Id || d.Name, // export files do not record the database's ID
    name: d.Name,
    note: Location,
    database: d.Name,
    source: { ...source, SourceDatabase: d.Id || d.Name },
    backups: (d.Backups as any[]).map(parseBackup).sort((a, b) => a.at - b.at),
    spans: parseRanges(d.Spans).map((s) => clampToBackup(s, d.Backups)),
    gaps: parseRanges(d.Gaps),
  }));
  return { lanes: lanes.filter((lane: Lane) => lane.backups.length > 0), problems: Problems, needsKey: NeedsKey };
}

export const newestPointTime = (lane: Lane) => Math.max(lane.backups.at(-1)!.at, lane.spans.at(-1)?.to ?? 0);

export const formatLaneSize = (lane: Lane) => formatBytes(lane.backups.reduce((sum, b) => sum + b.bytes, 0));

// RestorePoint is the user's choice. With no property set, it means the latest restore point.
export interface RestorePoint {
  at?: number;
  backup?: Backup;
  transaction?: number;
  timeline?: string; // the timeline of the transaction, if several timelines contain its number
  invalid?: boolean; // the typed text could not be parsed
}

export const pointAtBackup = (backup: Backup): RestorePoint => ({ at: backup.at, backup });

// pointAtTime returns the point for a time, clamped to the range that the lane covers: an earlier
// time gives the first backup, and a later time gives the latest restore point.
export const pointAtTime = (lane: Lane, at: number): RestorePoint =>
  at >= Math.max(newestPointTime(lane), lane.idleUntil ?? 0) ? {} : at <= lane.backups[0]!.at ? pointAtBackup(lane.backups[0]!) : { at };

// adjacentBackup returns the first backup after the given time if direction is 1, and the last
// backup before it if direction is -1.
export const adjacentBackup = (lane: Lane, at: number, direction: 1 | -1) =>
  direction > 0 ? lane.backups.find((b) => b.at > at) : lane.backups.findLast((b) => b.at < at);

// parsePoint parses what the user typed: nothing or "latest", a transaction number such as
// "#1,234", or a time.
export function parsePoint(input: string): RestorePoint {
  const text = input.trim();
  if (text === "" || text.toLowerCase() === "latest") return {};
  if (/^#?\d[\d,]*$/.test(text)) return { transaction: Number(text.replace(/\D/g, "")) };
  const at = parseTimeInput(text);
  return isNaN(at) ? { invalid: true } : { at };
}

export const formatPoint = ({ at }: RestorePoint) => (at === undefined ? "" : formatPrecise(at));

// findTimelines returns the ranges of a lane that contain a transaction, one per timeline, newest
// first. A snapshot counts as a range of one transaction.
export function findTimelines(lane: Lane, transaction: number): LogRange[] {
  const snapshots = lane.backups
    .filter((b) => !b.logical)
    .map((b) => ({ timeline: b.timeline, from: b.at, to: b.at, first: b.transaction, last: b.transaction }));
  const containing = [...snapshots, ...lane.spans].filter((s) => s.first <= transaction && transaction <= s.last);
  return [...new Map(containing.map((s) => [s.timeline, s])).values()].sort((a, b) => b.to - a.to);
}

// ResolvedPoint is a point that can be restored.
export interface ResolvedPoint {
  request: Record<string, unknown>; // the request properties that identify the point
  at?: number; // unknown for most transactions
  title: string; // for example "2026-12-24 09:41:10"
  text: string;
  warn?: boolean; // the point differs from the requested one, or depends on a damaged file
}

const describeBackup = (b: Backup) => `the ${b.full ? "full" : "incremental"} backup of ${formatLocal(b.at)}`;

// withDamageWarning appends a warning to text if base, the backup from which the restore starts, or
// an earlier backup of its chain is damaged.
function withDamageWarning(lane: Lane, base: Backup | undefined, text: string): Pick<ResolvedPoint, "text" | "warn"> {
  const damaged = base && lane.backups.find((b) => b.problem && b.chain === base.chain && b.at <= base.at);
  return damaged ? { text: `${text} It may fail: ${describeBackup(damaged)} has a damaged or missing file.`, warn: true } : { text };
}

const resolveBackup = (lane: Lane, b: Backup): ResolvedPoint => ({
  request: { LastFileNameToRestore: b.file },
  at: b.at,
  title: formatLocal(b.at),
  ...withDamageWarning(lane, b, `Restores ${describeBackup(b)}.`),
});

function resolveTransaction(lane: Lane, { timeline }: LogRange, transaction: number, at?: number): ResolvedPoint {
  const base = lane.backups.findLast((b) => b.timeline === timeline && b.transaction <= transaction);
  return {
    request: { Transaction: transaction, Timeline: timeline },
    at,
    title: at === undefined ? `transaction ${formatCount(transaction)}` : formatLocal(at),
    ...withDamageWarning(lane, base, `Restores transaction ${formatCount(transaction)} and all before it.`),
  };
}

// resolvePoint returns what a restore to the point would produce, or a message that explains why it
// is impossible. A time between restore points resolves to the earlier one.
export function resolvePoint(lane: Lane, { at, backup, transaction, timeline, invalid }: RestorePoint): ResolvedPoint | string {
  if (invalid) return `Enter a time such as ${formatLocal(newestPointTime(lane))}, or a transaction number.`;
  if (backup) return resolveBackup(lane, lane.backups.find((b) => b.chain === backup.chain && b.file === backup.file) ?? backup);
  if (transaction !== undefined) {
    const ranges = findTimelines(lane, transaction);
    const range = ranges.find((s) => s.timeline === timeline) ?? ranges[0];
    if (range) return resolveTransaction(lane, range, transaction);
    const last = lane.spans.at(-1);
    const hint = last ? `The latest log has ${formatCount(last.first)} to ${formatCount(last.last)}.` : "Choose a backup instead.";
    return `Transaction ${formatCount(transaction)} is not in this target. ${hint}`;
  }
  if (at === undefined) {
    const text = `Restores the latest point, ${formatLocal(newestPointTime(lane))}.`;
    return { request: {}, at: newestPointTime(lane), title: "the latest point", ...withDamageWarning(lane, lane.backups.at(-1), text) };
  }
  // The start of a range is excluded. parseTime has cut it to whole milliseconds, so s.from may be
  // slightly before the first time that the range can restore.
  const span = lane.spans.findLast((s) => s.from < at && at <= s.to);
  if (span) {
    const base = lane.backups.findLast((b) => b.timeline === span.timeline && b.at <= at);
    const text = base
      ? `Restores ${describeBackup(base)}, and ${formatLongDuration(at - base.at)} of the log.`
      : "Restores the last transaction up to this time.";
    return { request: { PointInTime: toIsoString(at) }, at, title: formatPrecise(at), ...withDamageWarning(lane, base, text) };
  }
  // The log does not cover the time, so use the last restore point before it: a backup, or the end
  // of a log range.
  const [previousBackup, previousRange] = [lane.backups.findLast((b) => b.at <= at), lane.spans.findLast((s) => s.to <= at)];
  if (!previousBackup) return `The oldest restore point is ${formatLocal(lane.backups[0]!.at)}.`;
  const earlier =
    previousRange && previousRange.to > previousBackup.at
      ? resolveTransaction(lane, previousRange, previousRange.last, previousRange.to)
      : resolveBackup(lane, previousBackup);
  // A point that is less than a second earlier counts as the requested one, and needs no warning.
  if (at - earlier.at! < 1000) return earlier;
  if (at > newestPointTime(lane) && at <= (lane.idleUntil ?? 0))
    return { ...earlier, text: `Restores ${formatLocal(earlier.at!)}. Nothing was written after that.` };
  const text = `No restore point at this time. The last one before it is ${formatLocal(earlier.at!)}, ${formatLongDuration(at - earlier.at!)} earlier.`;
  return { ...earlier, text, warn: true };
}
