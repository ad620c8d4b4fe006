package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeBackups() []openapi.Route {
	task, database := openapi.Param{"taskId!", "int", "the ID of the backup task"}, openapi.Param{"name!", "string", "the name of the database"}
	kind, name := openapi.Param{"type", "string", "Backup (the default) or Replication"}, openapi.Param{"name!", "string", "the name of the server-wide task"}
	const changed = "{Name: string, TaskId: int, RaftCommandIndex: int}"
	defined, started := []string{"BackupDefinition"}, []string{"200 {ResponsibleNode: string, OperationNodeTag: string, OperationId: int}"}
	return []openapi.Route{
		{
			At: "POST /databases/{db}/admin/periodic-backup", Does: "Creates a backup task, or replaces the one with the TaskId.",
			Query: []openapi.Param{requestID}, Takes: defined, Gives: []string{"201 " + changed},
		},
		{At: "GET /periodic-backup", Does: "Returns the definition of a backup task. It needs the permission to administer the database.", Query: []openapi.Param{database, task}, Gives: []string{"200 BackupDefinition"}},
		{
			At: "GET /databases/{db}/admin/periodic-backup/config", Does: "Returns which targets this node allows.",
			Gives: []string{"200 {LocalRootPath: string | null, AllowedDestinations: string[], AllowedAwsRegions: null}"},
		},
		{At: "POST /databases/{db}/admin/backups/test", Does: "Tests the targets of a definition, and returns the next times of its schedule.", Takes: defined, Gives: []string{"200 BackupTest"}},
		{
			At: "GET /databases/{db}/admin/backups", Does: "Returns the state of all backup tasks of a database, and its warnings.",
			Gives: []string{"200 {Now: time, LastProven: time | null, Warnings: {Kind: string, TaskId: int, Text: string}[], Tasks: BackupTask[]}"},
		},
		{
			At: "GET /periodic-backup/status", Does: "Returns the last backup of a task, for RavenDB clients. It needs the permission to read the database.",
			Query: []openapi.Param{database, task}, Gives: []string{"200 {Status: object | null, IsSharded: bool}"},
		},
		{
			At: "POST /databases/{db}/admin/backup/database", Does: "Runs a backup task now.",
			Query: []openapi.Param{task, {"isFullBackup", "bool", "false makes an incremental backup; true by default"}}, Gives: started,
		},
		{At: "POST /databases/{db}/admin/backups/drill", Does: "Runs a restore drill of a task's newest backup.", Query: []openapi.Param{task}, Gives: started},
		{At: "POST /databases/{db}/admin/backups/verify", Does: "Reads all files of a task again, and compares their checksums.", Query: []openapi.Param{task}, Gives: started},
		{
			At: "POST /databases/{db}/admin/backup", Does: "Makes one full backup on this node, without a task.",
			Query: []openapi.Param{{"operationId", "int", "a reserved ID for the operation"}}, Takes: defined, Gives: started,
		},
		{
			At: "POST /admin/backup-task/delay", Does: "Stops a running backup, and starts it again later.",
			Query: []openapi.Param{
				{"database!", "string", "the name of the database"},
				{"taskId!", "int", "the ID of the task, or of its running operation"},
				{"duration!", "span", "for how long the task makes no scheduled backup"},
			},
			Gives: []string{"204"},
		},
		{
			At: "PUT /admin/configuration/server-wide/backup", Does: "Creates a backup task for all databases, or replaces the one with the TaskId or Name.",
			Query: []openapi.Param{requestID}, Takes: defined, Gives: []string{"200 " + changed},
		},
		{At: "POST /admin/backups/test", Does: "Tests a server-wide definition.", Takes: defined, Gives: []string{"200 BackupTest"}},
		{
			At: "GET /admin/configuration/server-wide/tasks", Does: "Lists the server-wide backup tasks or external replications.",
			Query: []openapi.Param{kind, {"name", "string", "only the task with this name"}}, Gives: []string{"200 {Results: BackupDefinition[] | ServerWideReplication[]}"},
		},
		{
			At: "POST /admin/configuration/server-wide/state", Does: "Disables or enables a server-wide task.",
			Query: []openapi.Param{kind, name, {"disable!", "bool", "false enables it"}, requestID}, Gives: []string{"204"},
		},
		{
			At: "DELETE /admin/configuration/server-wide/task", Does: "Deletes a server-wide task. Its backups and documents stay.",
			Query: []openapi.Param{kind, name, requestID}, Gives: []string{"200 " + changed},
		},
		{At: "DELETE /admin/configuration/server-wide/backup", Does: "Does the same, for older clients.", Query: []openapi.Param{name, requestID}, Gives: []string{"200 " + changed}},
	}
}

func backupTypes() []openapi.Type {
	return []openapi.Type{
		{
			Name: "BackupDefinition", Means: "Secrets are shown as ***. Sending that back keeps them.",
			Is: `{TaskId?: int | null, Name?: string | null, Disabled?: bool | null, MentorNode?: string | null, PinToMentorNode?: bool | null, BackupType?: 'Backup' | 'Snapshot' | null,
			FullBackupFrequency?: string | null, IncrementalBackupFrequency?: string | null, TimeZone?: string | null, Continuous?: bool | null,
			MaxBytesPerSec?: int | null, ObjectLockFor?: span | null, SkipDrill?: bool | null, ExcludedDatabases?: string[] | null,
			RetentionPolicy?: {Disabled?: bool | null, MinimumBackupAgeToKeep?: span | null, PointInTimeFor?: span | null, MinimumChains?: int | null} | null,
			SnapshotSettings?: {CompressionAlgorithm?: string | null, CompressionLevel?: string | null, ExcludeIndexes?: bool | null} | null,
			BackupEncryptionSettings?: {EncryptionMode?: 'None' | 'UseDatabaseKey' | 'UseProvidedKey' | null, Key?: string | null} | null,
			LocalSettings?: object | null, S3Settings?: object | null, AzureSettings?: object | null, SftpSettings?: object | null, ...}`,
		},
		{
			Name: "BackupTask", Means: "Live is false if the owner did not respond. The rest is then what it saved last.",
			Is: `{TaskId: int, Name: string, ServerWide: bool, Disabled: bool, Live: bool, State: string, Owner: string | null, Why: string, Definition: BackupDefinition,
			NextFull: time | null, NextIncremental: time | null, RetryAt: time | null, DelayUntil: time | null,
			LastFull: time | null, LastIncremental: time | null, LastProven: time | null, LastError: {At: time, Node: string, Message: string} | null,
			Running: {Kind: 'Full' | 'Incremental' | 'Drill' | 'Verify', OperationId: int, Node: string, Started: time,
				Progress: {Phase: string, DoneBytes: int, TotalBytes: int, SentBytes: int}} | null,
			Targets: {Target: string, Location: string, Folder: string | null, FileName: string | null, LastFull: time | null, LastIncremental: time | null, RestorableUntil: time | null,
				UnprotectedSec: number | null, Gaps: {From: time, To: time | null, Reason: string}[], Bytes: int, Error: string | null}[],
			Drills: {At: time, Target: string, Ok: bool, Summary: string, DurationInMs: int, Error: string | null}[],
			Verification: {At: time, Ok: bool, Files: int, Bytes: int, Damaged: string[], Error: string | null} | null}`,
		},
		{
			Name: "BackupTest", Is: `{Full: {Next: time[], Error: string | null}, Incremental: {Next: time[], Error: string | null}, TimeZoneError: string | null,
			Targets: {Target: string, Location: string, Error: string | null}[]}`,
		},
	}
}
