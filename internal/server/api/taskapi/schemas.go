package taskapi

import "github.com/rookerydb/rookery/internal/server/openapi"

// BackupTypes returns the request and response schemas of the backup routes. Package openapi
// explains the notation.
func BackupTypes() []openapi.Type {
	return []openapi.Type{
		{
			Name: "BackupDefinition", Description: "Secrets are shown as ***. Sending that back keeps them.",
			Definition: `{TaskId?: int | null, Name?: string | null, Disabled?: bool | null, MentorNode?: string | null, PinToMentorNode?: bool | null, BackupType?: 'Backup' | 'Snapshot' | null,
			FullBackupFrequency?: string | null, IncrementalBackupFrequency?: string | null, TimeZone?: string | null, Continuous?: bool | null,
			MaxBytesPerSec?: int | null, ObjectLockFor?: span | null, SkipDrill?: bool | null, ExcludedDatabases?: string[] | null,
			RetentionPolicy?: {Disabled?: bool | null, MinimumBackupAgeToKeep?: span | null, PointInTimeFor?: span | null, MinimumChains?: int | null} | null,
			SnapshotSettings?: {CompressionAlgorithm?: string | null, CompressionLevel?: string | null, ExcludeIndexes?: bool | null} | null,
			BackupEncryptionSettings?: {EncryptionMode?: 'None' | 'UseDatabaseKey' | 'UseProvidedKey' | null, Key?: string | null} | null,
			LocalSettings?: object | null, S3Settings?: object | null, AzureSettings?: object | null, SftpSettings?: object | null,
			GoogleCloudSettings?: object | null, FtpSettings?: object | null, GlacierSettings?: object | null, BackupUploadMode?: string | null, ...}`,
		},
		{
			Name: "BackupTask", Description: "Live is false if the owner did not respond. The other properties then show its last saved state.",
			Definition: `{TaskId: int, Name: string, ServerWide: bool, Disabled: bool, Live: bool, State: string, Owner: string | null, Why: string, Definition: BackupDefinition,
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
			Name: "BackupTest", Definition: `{Full: {Next: time[], Error: string | null}, Incremental: {Next: time[], Error: string | null}, TimeZoneError: string | null,
			Targets: {Target: string, Location: string, Error: string | null}[]}`,
		},
	}
}

// ConnectionTypes returns the schemas of the connection string routes.
func ConnectionTypes() []openapi.Type {
	return []openapi.Type{{
		Name: "ConnectionString", Description: "The other properties depend on `Type`: see docs/reference/connection-strings.md.",
		Definition: `{Name?: string | null, Type: string, ...}`,
	}}
}

// ETLTypes returns the schemas of the ETL routes.
func ETLTypes() []openapi.Type {
	const status = `'Running' | 'Idle' | 'Retrying' | 'Paused'`
	return []openapi.Type{
		{
			Name: "EtlDefinition", Description: "Each type of destination has more properties. Unknown ones are kept.",
			Definition: `{Name?: string | null, EtlType?: string | null, ConnectionStringName: string, Disabled?: bool | null, MentorNode?: string | null, PinToMentorNode?: bool | null,
			AllowEtlOnNonEncryptedChannel?: bool | null,
			Transforms?: {Name?: string | null, Disabled?: bool | null, Collections?: string[] | null, ApplyToAllDocuments?: bool | null, Script?: string | null, Revisions?: bool | null, ...}[], ...}`,
		},
		{
			Name: "QueueSinkDefinition",
			Definition: `{Name?: string | null, BrokerType?: string | null, ConnectionStringName: string, Disabled?: bool | null,
			MentorNode?: string | null, DeduplicationWindow?: string | null,
			Scripts: {Name?: string | null, Queues: string[], Script: string, Disabled?: bool | null, Tombstones?: bool | null, ...}[], ...}`,
		},
		{
			Name: "EtlTrial",
			Description: "Steps lists what a batch of these documents sends, in order. Line is 0 if the error " +
				"has no position in the script.",
			Definition: `{Transform: string, Steps: {Action: string, Target: string, Text?: string, Parameters?: any[], Headers?: object, Columns?: string[], Rows?: any[][]}[],
			Documents: {Id: string, Rows: int, Output: string[], Error: {Message: string, Line: int, Column: int} | null}[]}`,
		},
		{
			Name: "EtlStats", Description: "Only the owner reports BatchSize and Batches. NextTry is also the next run of a schedule.",
			Definition: `{TaskName: string, TaskId: int, TaskType: string, ConnectionStringName: string, Owner: string | null, Status: ` +
				status + `, Reason: string | null,
			Transforms: {Name: string, Status: ` + status +
				`, Reason: string | null, NextTry: time | null, Processed: int, Lag: {Items: int, More: bool, Since: time | null},
				DeadLetters: int, HeldTombstones: int, BatchSize: int | null, Guarantee: 'ExactlyOnce' | 'Idempotent' | 'AtLeastOnce' | null, Note: string | null,
				LastError: {At: time, Message: string} | null,
				Batches: {Start: time, Documents: int, Rows: int, Bytes: int, Failed: int, TransformMs: number, LoadMs: number}[]}[]}`,
		},
		{
			Name: "EtlDeadLetter", Description: "Input is the text of the document, truncated at 8 KiB. Retrying means that it is waiting to be sent again.",
			Definition: `{Id: string, Transform: string, ChangeVector: string, Deleted: bool, Retrying: bool, Step: string, Error: string, Line: int | null, Input: string | null, FailedAt: time}`,
		},
	}
}

// ReplicationTypes returns the schemas of the replication routes.
func ReplicationTypes() []openapi.Type {
	const task = "TaskId?: int | null, Name?: string | null, Disabled?: bool | null, MentorNode?: string | null, PinToMentorNode?: bool | null"
	const delay = "DelayReplicationFor?: span | null"
	return []openapi.Type{
		{Name: "ExternalReplication", Definition: "{" + task + ", ConnectionStringName: string, " + delay + ", ...}"},
		{
			Name:        "ServerWideReplication",
			Description: "Each database is replicated to the database with the same name. ApiKey, Certificate and Authority are as in a connection string.",
			Definition: "{" + task + ", TopologyDiscoveryUrls: string[], " + delay +
				", ExcludedDatabases?: string[] | null, ApiKey?: string | null, Certificate?: string | null, Authority?: string | null, ...}",
		},
		{
			Name: "ReplicationHub", Description: "Mode is HubToSink (the default), SinkToHub, or both with a comma between them.",
			Definition: "{" + task + ", Mode?: string | null, " + delay +
				", WithFiltering?: bool | null, PreventDeletionsMode?: 'None' | 'PreventSinkToHubDeletions' | null, ...}",
		},
		{
			Name:        "ReplicationSink",
			Description: "CertificateWithPrivateKey is a PFX or PEM file in base64, and is shown as ***. Sending *** or omitting it keeps it; null removes it.",
			Definition: "{" + task +
				`, ConnectionStringName: string, HubName?: string | null, Mode?: string | null, AccessName?: string | null, CertificateWithPrivateKey?: string | null,
			CertificatePassword?: string | null, AllowedHubToSinkPaths?: string[] | null, AllowedSinkToHubPaths?: string[] | null, ...}`,
		},
		{
			Name: "ConnectedSink", Description: "From and DestinationUrl are the IP address that it connects from; official clients get its URL in DestinationUrl. Lag counts changes before filters.",
			Definition: `{TaskId: int, TaskType: string, TaskName: string, TaskState: string, TaskConnectionStatus: string, ResponsibleNode: object, DestinationUrl: string, DestinationDatabase: string,
			DelayReplicationFor: span, Mode: string, AccessName: string | null, From: string, Since: time, Lag: int, HeldTombstones: int}`,
		},
	}
}

// RestoreTypes returns the schemas of the restore routes.
func RestoreTypes() []openapi.Type {
	return []openapi.Type{
		{
			Name: "BackupSource", Description: "A backup location, its key, and a restore point in it. The default point is the newest.",
			Definition: "{" + backupSourceProperties + "}",
		},
		{
			Name: "RestoreRequest", Description: "A BackupSource, and the database to create. EncryptionKey is the key of the new database.",
			Definition: `{DatabaseName: string, ReplicationFactor?: int | null, SkipIndexes?: bool | null, Encrypted?: bool | null, EncryptionKey?: string | null, DisableOngoingTasks?: bool | null,
			` + backupSourceProperties + "}",
		},
		{
			Name: "DocumentsRestoreRequest",
			Description: "A BackupSource, either Ids or Collection, and the database Into. A preview needs no " +
				"Into. With OnlyMissing, documents that exist stay as they are.",
			Definition: `{Ids?: string[] | null, Collection?: string | null, Into?: string | null, Preview?: bool | null, OnlyMissing?: bool | null, ` +
				backupSourceProperties + "}",
		},
		{
			Name:        "DocumentsPreview",
			Description: "Documents as the backup has them, and as they are now. Total is how many the backup has; of a collection, the first 25 are shown.",
			Definition: `{SourceDatabase: string, Kind: 'Snapshot' | 'Logical', Timeline: string, Transaction: int, Time: time, Notes: string[], Total: int,
			Documents: {Id: string, Backup: object | null, Current: object | null, BackupInConflict?: bool, CurrentInConflict?: bool}[]}`,
		},
		{
			Name: "RestorePoints",
			Description: "Every transaction in a span can be restored, and none inside a gap. List has the " +
				"backups in the form of RavenDB's API.",
			Definition: `{Location: string, NeedsKey: bool, Problems: string[], Databases: {Name: string, Id: string, Encrypted: bool, Spans: TransactionSpan[], Gaps: TransactionSpan[],
			Backups: {Chain: string, FileName: string, Kind: 'Snapshot' | 'Logical', Full: bool, Encrypted: bool, Time: time, Timeline: string, Transaction: int, NodeTag: string,
			TaskId: int, Bytes: int, Problem?: string}[], Timelines: {Id: string, NodeTag: string, Parent: {DatabaseId: string, Timeline: string, Transaction: int} | null}[]}[],
			List: {DateTime: time, Location: string, FileName: string, DatabaseName: string, NodeTag: string, IsSnapshotRestore: bool, IsIncremental: bool, IsEncrypted: bool, FilesToRestore: int}[]}`,
		},
		{
			Name:       "TransactionSpan",
			Definition: `{Timeline: string, From: {Transaction: int, Time: time}, To: {Transaction: int, Time: time}, Open?: bool}`,
		},
		{
			Name: "RestoredFrom", Description: "The restore point from which a database was restored.",
			Definition: `{Database: string, DatabaseId: string, Timeline: string, Transaction: int, Time: time, RestoredAt: time, TasksOff: bool}`,
		},
	}
}

// SubscriptionTypes returns the schemas of the subscription routes.
func SubscriptionTypes() []openapi.Type {
	const state = `SubscriptionId: int, SubscriptionName: string, Query: string, ChangeVectorForNextBatchStartingPoint: string | null, MentorNode: string | null, NodeTag: string | null,
		PinToMentorNode: bool, Disabled: bool, LastBatchAckTime: time | null, LastClientConnectionTime: time | null, RaftCommandIndex: int,
		ArchivedDataProcessingBehavior?: string,
		Deletes: bool, Delayed: bool, OrderBy: string | null, Retries: int, VisibilityTimeout: span | null, RetryAfter: span | null, RetryAfterMax: span | null, Webhook: Webhook | null`
	return []openapi.Type{
		{
			Name:        "SubscriptionDefinition",
			Description: "In an update, `Id` or `Name` selects the subscription, and missing or null properties keep their values. `ChangeVector` is where it starts.",
			Definition: `{Name?: string | null, Id?: int | null, CreateNew?: bool | null, Query?: string | null, ChangeVector?: string | null,
			MentorNode?: string | null, PinToMentorNode?: bool | null, Disabled?: bool | null, Deletes?: bool | null, Delayed?: bool | null,
			ArchivedDataProcessingBehavior?: string | null, OrderBy?: string | null, Retries?: int | null,
			VisibilityTimeout?: span | null, RetryAfter?: span | null, RetryAfterMax?: span | null, Webhook?: Webhook | null, ...}`,
		},
		{
			Name: "Webhook", Description: "An empty object removes the webhook. Only database administrators see the path of `Url`.",
			Definition: `{Url?: string, SecretName?: string | null, PreviousSecretName?: string | null, MaxDocs?: int | null, Timeout?: span | null}`,
		},
		{Name: "SubscriptionState", Definition: `{` + state + `}`},
		{
			Name: "SubscriptionStatus", Definition: `{` + state + `,
			Owner: string | null, OwnerReason: string, State: 'Running' | 'Idle' | 'NoWorker' | 'Retrying' | 'Disabled' | 'Stopped', Reason: string,
			Lag: {Documents: int, AtLeast: bool, Seconds: number} | null, Delivered: int, InFlight: int, Retrying: int, DeadLetters: int,
			Workers: {Id: string, Strategy: string, Protocol: string, Address: string, ConnectedAt: time, InFlight: int, Delivered: int, Waiting: bool}[],
			Errors: {At: time, Node: string, Id: string, Message: string}[]}`,
		},
		{
			Name: "OngoingTask",
			Description: "A subscription also has all properties of SubscriptionState, a backup task its last " +
				"and next backups, and all others their definition in `Configuration`.",
			Definition: `{TaskId: int, TaskType: string, TaskName: string, TaskState: 'Enabled' | 'Disabled' | 'PartiallyEnabled', TaskConnectionStatus: 'None' | 'Active' | 'NotActive' | 'Reconnect' | 'NotOnThisNode',
			ResponsibleNode: {NodeTag: string | null, NodeUrl: string | null, ResponsibleNode: string | null}, Error: string | null, ...}`,
		},
	}
}
