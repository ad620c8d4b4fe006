package api

import "github.com/rookerydb/rookery/internal/server/openapi"

// backupSourceMembers are the properties that name a backup and a point in it.
const backupSourceMembers = `Type?: 'Local' | 'S3' | 'Azure' | 'Sftp' | null, BackupLocation?: string | null, Settings?: object | null,
	FromTask?: {Database: string, TaskId: int, Target?: string | null} | null, BackupEncryptionSettings?: {Key?: string | null, EncryptionMode?: string | null} | null,
	SourceDatabase?: string | null, PointInTime?: string | null, Transaction?: int | null, Timeline?: string | null, LastFileNameToRestore?: string | null, OrEarlier?: bool | null`

func describeRestore() []openapi.Route {
	return []openapi.Route{
		{
			At: "POST /admin/restore/points", Does: "Lists the restore points in a backup location.",
			Query: []openapi.Param{{"type", "string", "Local, S3, Azure or Sftp: the body is then the settings of such a target, as in RavenDB's API"}},
			Takes: []string{"BackupSource"}, Gives: []string{"200 RestorePoints"},
		},
		{
			At: "POST /admin/restore/database", Does: "Starts an operation that restores a backup as a new database.", Takes: []string{"RestoreRequest"},
			Gives: []string{"202 Begun", "404 Failure", "409 Failure"},
		},
		{
			At: "POST /admin/restore/documents", Does: "Previews documents of a backup, or starts an operation that restores them into a database as new versions.",
			Takes: []string{"DocumentsRestoreRequest"}, Gives: []string{"200 DocumentsPreview", "202 Begun", "404 Failure"},
		},
		{
			At: "POST /databases/{db}/admin/restore/resume-tasks", Does: "Turns on the tasks that were turned off when the database was restored.",
			Query: []openapi.Param{requestID}, Gives: []string{"200 {RaftCommandIndex: int, Resumed: string[]}"},
		},
	}
}

func restoreTypes() []openapi.Type {
	return []openapi.Type{
		{Name: "BackupSource", Means: "A backup location, its key, and a restore point in it. The default point is the newest.", Is: "{" + backupSourceMembers + "}"},
		{
			Name: "RestoreRequest", Means: "A BackupSource, and the database to create. EncryptionKey is the key of the new database.",
			Is: `{DatabaseName: string, ReplicationFactor?: int | null, SkipIndexes?: bool | null, Encrypted?: bool | null, EncryptionKey?: string | null, DisableOngoingTasks?: bool | null,
			` + backupSourceMembers + "}",
		},
		{
			Name: "DocumentsRestoreRequest", Means: "A BackupSource, either Ids or Collection, and the database Into. A preview needs no Into. With OnlyMissing, documents that exist stay as they are.",
			Is: `{Ids?: string[] | null, Collection?: string | null, Into?: string | null, Preview?: bool | null, OnlyMissing?: bool | null, ` + backupSourceMembers + "}",
		},
		{
			Name: "DocumentsPreview", Means: "Documents as the backup has them, and as they are now. Total is how many the backup has; of a collection, the first 25 are shown.",
			Is: `{SourceDatabase: string, Kind: 'Snapshot' | 'Logical', Timeline: string, Transaction: int, Time: time, Notes: string[], Total: int,
			Documents: {Id: string, Backup: object | null, Current: object | null, BackupInConflict?: bool, CurrentInConflict?: bool}[]}`,
		},
		{
			Name: "RestorePoints", Means: "Every transaction in a span can be restored, and none inside a gap. List has the backups in the form of RavenDB's API.",
			Is: `{Location: string, NeedsKey: bool, Problems: string[], Databases: {Name: string, Id: string, Encrypted: bool, Spans: TransactionSpan[], Gaps: TransactionSpan[],
			Backups: {Chain: string, FileName: string, Kind: 'Snapshot' | 'Logical', Full: bool, Encrypted: bool, Time: time, Timeline: string, Transaction: int, NodeTag: string,
			TaskId: int, Bytes: int, Problem?: string}[], Timelines: {Id: string, NodeTag: string, Parent: {DatabaseId: string, Timeline: string, Transaction: int} | null}[]}[],
			List: {DateTime: time, Location: string, FileName: string, DatabaseName: string, NodeTag: string, IsSnapshotRestore: bool, IsIncremental: bool, IsEncrypted: bool, FilesToRestore: int}[]}`,
		},
		{Name: "TransactionSpan", Is: `{Timeline: string, From: {Transaction: int, Time: time}, To: {Transaction: int, Time: time}, Open?: bool}`},
		{
			Name: "RestoredFrom", Means: "The restore point from which a database was restored.",
			Is: `{Database: string, DatabaseId: string, Timeline: string, Transaction: int, Time: time, RestoredAt: time, TasksOff: bool}`,
		},
	}
}
