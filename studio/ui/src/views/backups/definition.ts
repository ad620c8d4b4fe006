// Converts a backup schedule between the server's format and the editor's draft.

import { joinWithAnd } from "../cluster/cluster";
import { pluralize } from "../../lib/format";
import { SECRET_MASK } from "../../lib/fields";
import { normalizeSettings, TARGET_KINDS, settingsKey, TARGETS, type TargetKind, type TargetSettings } from "./targets";
import { DAY, formatLongDuration, parseTimeSpan, formatTimeSpan } from "./times";

// A Definition may have more properties than are listed here. The editor preserves them.
export interface Definition extends Partial<Record<`${TargetKind}Settings`, TargetSettings | null>> {
  TaskId: number;
  Name: string;
  Disabled?: boolean;
  // "Backup" is a logical backup, which is an export file. "Snapshot" is a copy of the storage
  // pages.
  BackupType: "Backup" | "Snapshot";
  Continuous?: boolean; // the log of transactions is shipped too; only for snapshots
  FullBackupFrequency?: string | null; // a cron expression, like IncrementalBackupFrequency
  IncrementalBackupFrequency?: string | null;
  TimeZone?: string | null;
  MaxBytesPerSec?: number;
  ObjectLockFor?: string | null; // how long S3 and Azure protect the files from deletion
  SkipDrill?: boolean; // no test restore follows a full backup
  RetentionPolicy?: {
    Disabled?: boolean;
    MinimumBackupAgeToKeep?: string | null;
    PointInTimeFor?: string | null; // how long every single transaction stays restorable
    // The number of chains that are kept regardless of age. A chain is a full backup with its
    // incremental backups.
    MinimumChains?: number;
  } | null;
  SnapshotSettings?: { ExcludeIndexes?: boolean } | null;
  BackupEncryptionSettings?: { EncryptionMode: "None" | "UseDatabaseKey" | "UseProvidedKey"; Key?: string | null } | null;
  ExcludedDatabases?: string[] | null; // only for a server-wide schedule
}

export const SERVER_WIDE_PATH = "admin/configuration/server-wide";

const MIB = 1 << 20;

// recommendedDefinition returns the initial definition of a new schedule: a continuous backup, with
// a full backup on Sundays and an incremental backup every day, both at 02:00. It keeps backups for
// 30 days and the log for 7 days.
export const recommendedDefinition = (target: TargetKind): Definition => ({
  TaskId: 0,
  Name: "",
  BackupType: "Snapshot",
  Continuous: true,
  FullBackupFrequency: "0 2 * * 0",
  IncrementalBackupFrequency: "0 2 * * *",
  TimeZone: Intl.DateTimeFormat().resolvedOptions().timeZone,
  RetentionPolicy: { MinimumBackupAgeToKeep: "30.00:00:00", PointInTimeFor: "7.00:00:00", MinimumChains: 2 },
  [settingsKey(target)]: {},
});

export const enabledTargets = (d: Definition) => TARGET_KINDS.filter((kind) => d[settingsKey(kind)] && !d[settingsKey(kind)]!.Disabled);

// spanToDays converts a time span of the server to days. It returns null for a missing or zero
// span.
const spanToDays = (span: string | null | undefined) => (span ? parseTimeSpan(span) / DAY || null : null);
const daysToSpan = (days: number | null) => (days ? formatTimeSpan(days * DAY) : null);

// Encryption is the key with which backups are encrypted: "database" is the database's key, if it
// has one; "stored" is the key that the saved schedule already has; "new" is a key that the Studio
// generates; and "own" is a key that the user enters. "none" turns encryption off.
export type Encryption = "database" | "none" | "stored" | "new" | "own";

export type Draft = ReturnType<typeof toDraft>;

// toDraft returns the values of the editor's inputs for a definition.
export function toDraft(d: Definition) {
  const mode = d.BackupEncryptionSettings?.EncryptionMode;
  return {
    name: d.Name,
    kind: (d.BackupType === "Backup" ? "logical" : d.Continuous ? "continuous" : "snapshot") as "continuous" | "snapshot" | "logical",
    full: d.FullBackupFrequency ?? "",
    incremental: d.IncrementalBackupFrequency ?? "",
    timeZone: d.TimeZone || "UTC",
    targets: enabledTargets(d),
    settings: Object.fromEntries(TARGET_KINDS.map((kind) => [kind, { ...d[settingsKey(kind)] }])) as Record<TargetKind, TargetSettings>,
    retentionEnabled: !!d.RetentionPolicy && !d.RetentionPolicy.Disabled,
    backupDays: spanToDays(d.RetentionPolicy?.MinimumBackupAgeToKeep),
    logDays: spanToDays(d.RetentionPolicy?.PointInTimeFor),
    minFullBackups: d.RetentionPolicy?.MinimumChains || null,
    encryption: (mode === "UseProvidedKey" ? "stored" : mode === "None" ? "none" : "database") as Encryption,
    key: "", // used only if encryption is "new" or "own"
    rateLimitMiB: d.MaxBytesPerSec ? d.MaxBytesPerSec / MIB : null,
    lockDays: spanToDays(d.ObjectLockFor),
    runDrills: !d.SkipDrill,
    includeIndexes: !d.SnapshotSettings?.ExcludeIndexes,
    excluded: d.ExcludedDatabases ?? [],
  };
}

function toEncryptionSettings(
  { encryption, key }: Draft,
  { BackupEncryptionSettings: original }: Definition,
): Definition["BackupEncryptionSettings"] {
  if (encryption === "database") return original?.EncryptionMode === "UseDatabaseKey" ? original : null;
  if (encryption === "none") return { EncryptionMode: "None" };
  return { EncryptionMode: "UseProvidedKey", Key: encryption === "stored" ? SECRET_MASK : key.trim() };
}

// toDefinition applies the draft to original. A target that is turned off keeps its settings, if it
// had any.
export function toDefinition(draft: Draft, original: Definition): Definition {
  const d: Definition = {
    ...original,
    Name: draft.name.trim(),
    BackupType: draft.kind === "logical" ? "Backup" : "Snapshot",
    Continuous: draft.kind === "continuous",
    FullBackupFrequency: draft.full.trim() || null,
    IncrementalBackupFrequency: draft.incremental.trim() || null,
    TimeZone: draft.timeZone.trim(),
    RetentionPolicy: {
      Disabled: !draft.retentionEnabled,
      MinimumBackupAgeToKeep: daysToSpan(draft.backupDays),
      PointInTimeFor: draft.kind === "continuous" ? daysToSpan(draft.logDays) : null,
      MinimumChains: draft.minFullBackups ?? 0,
    },
    BackupEncryptionSettings: toEncryptionSettings(draft, original),
    MaxBytesPerSec: Math.round((draft.rateLimitMiB ?? 0) * MIB),
    ObjectLockFor: daysToSpan(draft.lockDays),
    SkipDrill: !draft.runDrills,
    SnapshotSettings: { ...original.SnapshotSettings, ExcludeIndexes: !draft.includeIndexes },
  };
  for (const kind of TARGET_KINDS) {
    const previous = original.TaskId ? original[settingsKey(kind)] : null;
    d[settingsKey(kind)] = draft.targets.includes(kind)
      ? { ...normalizeSettings(kind, draft.settings[kind]), Disabled: false }
      : previous
        ? { ...previous, Disabled: true }
        : null;
  }
  return d;
}

export const kindText = (d: Definition) =>
  d.BackupType === "Backup" ? "Logical" : d.Continuous ? "Snapshot with continuous log" : "Snapshot";

export const targetsText = (d: Definition) => joinWithAnd(enabledTargets(d).map((kind) => TARGETS[kind].title));

export function retentionText({ RetentionPolicy: policy, Continuous }: Definition): string {
  if (!policy || policy.Disabled) return "Nothing is deleted";
  const formatSpan = (span: string) => (parseTimeSpan(span) === DAY ? "1 day" : formatLongDuration(parseTimeSpan(span)));
  const parts = [
    spanToDays(policy.MinimumBackupAgeToKeep) && `backups for ${formatSpan(policy.MinimumBackupAgeToKeep!)}`,
    Continuous && spanToDays(policy.PointInTimeFor) && `the log for ${formatSpan(policy.PointInTimeFor!)}`,
    policy.MinimumChains && `at least ${pluralize(policy.MinimumChains, "full backup")}`,
  ].filter(Boolean);
  return parts.length ? `Keeps ${parts.join(", ")}` : "Nothing is deleted";
}

// encryptionText describes the key of the backups. isEncrypted is true if the database itself is
// encrypted.
export function encryptionText({ BackupEncryptionSettings: e }: Definition, isEncrypted: boolean): string {
  if (e?.EncryptionMode === "UseProvidedKey") return "With your key";
  return e?.EncryptionMode !== "None" && isEncrypted ? "With the key of the database" : "Not encrypted";
}
