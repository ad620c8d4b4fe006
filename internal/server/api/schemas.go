package api

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/queryapi"
	"github.com/rookerydb/rookery/internal/server/api/taskapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
)

// sharedTypes returns the named schemas of the OpenAPI document: types that several routes use, or
// that are too long to write inline. Package openapi explains the TypeScript-like notation of the
// definitions.
func sharedTypes() []openapi.Type {
	return append(slices.Concat(queryapi.IndexTypes(), taskapi.SubscriptionTypes(), taskapi.ConnectionTypes(),
		taskapi.RestoreTypes()), []openapi.Type{
		{Name: "Failure", Description: "An error. The last segment of Type identifies the kind of error.", Definition: `{Url: string, Type: string, Message: string, Error: string,
			type: string, title: string, status: int, detail: string, TraceId?: string,
			Id?: string, ExpectedChangeVector?: string | null, ActualChangeVector?: string, DocId?: string, LargestEtag?: int | null, Moved?: Moved, Import?: object,
			Output?: string[], Constraint?: UniqueConstraint, OtherId?: string,
			ConcurrencyViolations?: {Id: string, Type: 'Document' | 'CompareExchange', Expected: int, Actual: int}[],
			Collection?: string, Violations?: {Path: string, Pointer: string, Keyword: string, Message: string}[], HasMoreViolations?: bool,
			Hints?: Hint[], TotalDuplicates?: int, Duplicates?: {Values: any[], Ids: string[], HasMoreIds: bool}[]}`},
		{Name: "UniqueConstraint", Definition: `{Name?: string, Collection: string, Fields: string[], CaseSensitive?: bool, Where?: string}`},
		{
			Name: "Alert", Description: "A raised alert or hint. `CausedBy` is the Id of the alert that explains it.",
			Definition: `{Id: string, Name: string, Severity: 'hint' | 'warning' | 'critical', Node: string, Database: string,
			Subject: string, Since: time, Text: string, Cure: string, Dismissed: bool, PostponedUntil: time | null,
			ReportedBy: string[], CausedBy?: string, Examples?: {Key: string, Text: string, At: time}[]}`,
		},
		{
			Name: "MemoryBudget", Description: "Who holds the memory of a node, in bytes.",
			Definition: `{Kinds: {Kind: string, Held: int, Limit: int}[],
			Holders: {Kind: string, Database: string, Name: string, Count: int, Held: int, Awaited: int}[],
			HolderLimit: int, Spilled: int, Waiting: int, Waits: int, Refusals: int}`,
		},
		{Name: "Moved", Description: "The data that has changed since it was read.", Definition: `{Documents: {Id: string, ExpectedChangeVector: string | null, ActualChangeVector: string | null}[],
			Prefixes: string[], Collections: string[]}`},

		{
			Name: "Document", Description: "A document, with the server's properties under @metadata.",
			Definition: `{@metadata?: Metadata, ...}`,
		},
		{
			Name: "Metadata", Definition: `{@id?: string, @collection?: string | null, @change-vector?: string | null, @last-modified?: string, @flags?: string, ...}`,
		},
		{Name: "Documents", Definition: `{Results: (Document | null)[], Includes: {[id]: Document}, RevisionIncludes?: RevisionInclude[],
			CounterIncludes?: {[id]: (Counter | null)[]}, IncludedCounterNames?: {[id]: string[]},
			TimeSeriesIncludes?: {[id]: {[name]: Range[]}}, CompareExchangeValueIncludes?: {[key]: CompareExchange}}`},
		{Name: "RevisionInclude", Definition: `{Id: string, ChangeVector: string, Revision: Document, Before?: time}`},
		{Name: "Put", Definition: `{Id: string, ChangeVector: string,
			Hints?: {Kind: 'MissingCollection' | 'DisabledFeature', Name: string, Suggestion?: string, Message: string}[]}`},
		{Name: "Script", Description: "A script, and the values that it gets as args.", Definition: `{Script: string, Values?: object | null}`},
		{
			Name: "JsonPatch", Description: "Operations of RFC 6902.",
			Definition: `{Operations: {op: string, path: string, from?: string | null, value?: any}[]}`,
		},
		{Name: "Patched", Definition: `{Status: 'Patched' | 'Created' | 'NotModified' | 'DocumentDoesNotExist' | 'Skipped', ModifiedDocument: Document | null,
			ChangeVector: string | null, LastModified: time | null, Collection: string | null, OriginalDocument: Document | null,
			Debug: {Info: string[], Output: string[], Actions: any} | null}`},
		{
			Name:       "Batch",
			Definition: `{Commands: {Type: string, Id?: string | null, ChangeVector?: string | null, ...}[], TransactionMode?: 'SingleNode' | 'ClusterWide' | null, ReadSet?: ReadSet | null}`,
		},
		{Name: "ReadSet", Description: "The data that the writer has read. The batch fails if any of it has changed.", Definition: `{State?: string | null,
			Documents?: {Id: string, ChangeVector?: string | null}[] | null, Prefixes?: string[] | null, Collections?: string[] | null}`},
		{Name: "Snapshot", Definition: `{Token: string, Expires: time, State: string, ChangeVector: string}`},

		{Name: "Query", Definition: `{Query: string, QueryParameters?: object | null, Start?: int | null, PageSize?: int | null, SkipDuplicateChecking?: bool | null,
			SkipStatistics?: bool | null,
			WaitForNonStaleResults?: bool | null, WaitForNonStaleResultsTimeout?: int | string | null,
			ProjectionBehavior?: 'Default' | 'FromIndex' | 'FromIndexOrThrow' | 'FromDocument' | 'FromDocumentOrThrow' | null}`},
		{
			Name: "Explained", Description: "The index that a query uses, or null if one would be created, and why each auto-index does or does not match.",
			Definition: `{Results: {Index: string, Reason: string}[], IndexName: string | null}`,
		},
		{
			Name: "Hint", Description: "A part of a query that is probably a mistake. Query is the whole query as it was " +
				"probably meant, and takes the same parameters.",
			Definition: `{Kind: '` + strings.Join(schema.HintKinds(), "' | '") +
				`', Name: string, Suggestion?: string, Message: string, Query?: string}`,
		},
		{Name: "Rows", Definition: `{Results: Document[], TotalResults: int, LongTotalResults: int, CappedMaxResults?: int, SkippedResults: int, DurationInMs: int, IncludedPaths: string[] | null, IndexName: string,
			IndexTimestamp: string, LastQueryTime: string, IsStale: bool, ResultEtag: int, NodeTag: string, Includes: {[id]: Document},
			Highlightings?: {[field]: {[key]: string[]}}, Explanations?: {[key]: string[]}, Timings?: object,
			Steps?: {Name: string, Detail: string, Rows: int, DurationInMs: number}[],
			ScannedResults?: int, Warnings?: string[], Hints?: Hint[], TimeSeriesFields: string[], RevisionIncludes?: RevisionInclude[],
			CounterIncludes?: {[id]: (Counter | null)[]}, IncludedCounterNames?: {[id]: string[]}, TimeSeriesIncludes?: {[id]: {[name]: Range[]}},
			CompareExchangeValueIncludes?: {[key]: {Key: string, Index: int, ChangeVector: string | null, Value: any}}}`},

		{
			Name: "RunningQueries",
			Description: "Running queries, by database. IndexName is null until it is known; IsCut means that " +
				"the text is truncated, or that parameters are omitted.",
			Definition: `{Results: {DatabaseName: string, RunningQueries: {QueryId: int, IndexName: string | null, StartTime: time, DurationInMs: int, IsStreaming: bool,
			QueryInfo: {Query: string, QueryParameters: object | null, IsCut: bool}}[]}[]}`,
		},

		{
			Name: "Upgrade",
			Description: "`Ready`: the cluster version can be raised. `Waiting`: some nodes have an `Obstacle`. " +
				"`NewestVersion` of a node is 0 if it was not reached; `AllowedVersion` is 0 without a limit.",
			Definition: `{ClusterVersion: int, NewestVersion: int, State: 'Done' | 'Ready' | 'Waiting', Text: string,
			Nodes: {Tag: string, Build: string, NewestVersion: int, AllowedVersion: int, Obstacle: string}[]}`,
		},
		{Name: "LogMode", Definition: "'None' | 'Operations' | 'Information'"},
		{
			Name: "Settings", Description: "Secrets are shown as ***. A setting whose Acts is false is accepted, and has no effect in this version.",
			Definition: `{Settings: {Key: string, Value: string, Default: string, Source: 'Default' | 'Environment' | 'File' | 'CommandLine' | 'DatabaseRecord', Name: string, Description: string,
			Acts: bool, OfDatabases: bool, Class: 'Local' | 'Loud' | 'Silent'}[]}`,
		},

		{
			Name: "Attachment", Definition: `{ChangeVector: string, ContentType: string, DocumentId: string, Hash: string, Name: string, Size: int}`,
		},
		{
			Name:       "Counter",
			Definition: `{DocumentId: string, CounterName: string, TotalValue: int, Etag: int, ChangeVector: string, CounterValues: {[copy]: int} | null}`,
		},
		{Name: "Counters", Definition: `{Counters: (Counter | null)[]}`},
		{
			Name: "Range", Description: "Entries of a time series. Values that JSON cannot represent are strings.",
			Definition: `{Entries: Entry[], From: time | null, To: time | null, TotalResults?: int | null, Includes?: {[id]: Document | null}}`,
		},
		{
			Name:       "Entry",
			Definition: `{Timestamp: time, Tag: string | null, Values: (number | 'NaN' | 'Infinity' | '-Infinity')[], IsRollup: bool, NodeValues?: {[copy]: (number | string)[]}}`,
		},
		{Name: "Policies", Definition: `{RawPolicy?: object | null, Policies?: object[] | null, Disabled?: bool, ...}`},
		{
			Name:       "TimeSeriesConfiguration",
			Definition: `{Collections?: {[collection]: Policies} | null, PolicyCheckFrequency?: span | null, NamedValues?: object | null, ...}`,
		},
		{Name: "Kept", Description: "Which revisions are kept.", Definition: `{Disabled?: bool, PurgeOnDelete?: bool, MinimumRevisionsToKeep?: int | null, MinimumRevisionAgeToKeep?: span | null,
			MaximumRevisionsToDeleteUponDocumentUpdate?: int | null, ...}`},
		{Name: "ConflictResolution", Definition: `{ResolveToLatest?: bool, ResolveByCollection?: object | null}`},
		{Name: "RevisionsConfiguration", Definition: `{Default?: Kept | null, Collections?: {[collection]: Kept} | null}`},
		{
			Name: "Version", Description: "One of the versions of a document in conflict; Doc is null where it was deleted.",
			Definition: `{Id: string, Collection: string, LastModified: time, ChangeVector: string, Doc: Document | null}`,
		},
		{Name: "TransferOptions", Description: "Export and import options. Separate item types with commas.", Definition: `{OperateOnTypes?: string[] | string | null, OperateOnDatabaseRecordType?: string[] | string | null,
			Collections?: string[] | null, IncludeExpired?: bool, IncludeArtificial?: bool, TransformScript?: string | null, MaxStepsForTransformScript?: int | null,
			IncludeArchived?: bool, CompressionAlgorithm?: 'Gzip' | 'Zstd' | null, ...}`},
		{
			Name: "ScheduleConfiguration",
			Definition: `{Disabled?: bool, DeleteFrequencyInSec?: int | null, RefreshFrequencyInSec?: int | null,
			ArchiveFrequencyInSec?: int | null, MaxItemsToProcess?: int | null}`,
		},
		{
			Name: "SchemaValidation", Description: "Each `Schema` is a JSON Schema in a string.",
			Definition: `{Disabled?: bool | null,
			ValidatorsPerCollection?: {[collection]: {Schema: string, Disabled?: bool | null, LastModifiedTime?: any}} | null}`,
		},
		{
			Name:       "CompressionConfiguration",
			Definition: `{Collections?: string[] | null, CompressRevisions?: bool, CompressAllCollections?: bool}`,
		},
		{
			Name: "ConsistencySettings", Description: "The definition file `settings/consistency.json`. An omitted setting keeps its value.",
			Definition: `{Mode?: string, WriteConcern?: string, WriteTimeoutInSec?: int}`,
		},
		{Name: "CompareExchange", Definition: `{Key: string, Index: int, ChangeVector?: string | null, Value: Held | null}`},
		{Name: "Held", Description: "A compare-exchange value.", Definition: `{Object?: any, @metadata?: object | null}`},
		{Name: "Exchanged", Definition: `{Index: int, Value: Held | null, Successful: bool}`},

		{Name: "Decided", Description: "The Raft index of the committed command.", Definition: `{RaftCommandIndex: int}`},
		{Name: "Size", Definition: `{SizeInBytes: int, HumaneSize: string}`},
		{
			Name:       "DatabaseRecord",
			Definition: `{DatabaseName?: string, Disabled?: bool, Encrypted?: bool, Settings?: {[key]: string | null} | null, RestoredFrom?: RestoredFrom | null, ...}`,
		},
		{
			Name: "ReplicaStatus", Definition: `'Ok' | 'NotResponding' | 'Faulted' | 'WaitingForResponse' | 'ChangeVectorNotMerged' | 'IndexNotUpToDate'`,
		},
		{Name: "DatabaseTopology", Definition: `{Members: string[], Promotables: string[], Rehabs: string[], ReplicationFactor: int, ...}`},
		{Name: "Names", Definition: `{DatabaseNames: string[]}`},
		{Name: "Toggled", Definition: `{Status: {Name: string, Success: bool, Disabled: bool, Reason: string | null}[]}`},
		{
			Name: "Tcp", Definition: `{Url: string | null, Urls: string[], Certificate: string | null, NodeAddress: string, NodeTag: string, ServerId: string}`,
		},

		{Name: "DrainProgress", Definition: `{NodeTag: string, Draining: bool, MoveReplicas: bool, SafeToStop: bool, Waiting: string[], Warnings: string[],
			Databases: {Name: string, State: 'Replicated' | 'Replicating' | 'OnlyHere' | 'Disabled' | 'Failed' | 'Moving' | 'HandingOver'}[]}`},
		{Name: "MembersChanged", Definition: `{RaftCommandIndex: int, NodeTag: string, RemovedDatabases: string[], Warnings?: string[]}`},
		{
			Name:       "DatabaseChanged",
			Definition: `{RaftCommandIndex: int, Name: string, Topology: DatabaseTopology, NodesAddedTo: string[], Warnings?: string[]}`,
		},

		{
			Name: "Operation", Description: "The state of an operation.",
			Definition: `{Status: 'InProgress' | 'Completed' | 'Canceled' | 'Cancelled' | 'Faulted', Result: object | null, Progress: object | null}`,
		},
		{
			Name:       "Operations",
			Definition: `{Results: {Id: int, Kind: string, Description: string, StartTime: time, EndTime: time | null, Killed: bool, State: Operation}[]}`,
		},
		{Name: "OperationId", Definition: `{Id: int, NodeTag: string}`},
		{Name: "Begun", Definition: `{OperationId: int, OperationNodeTag: string}`},

		{Name: "Stats", Definition: `{LastDocEtag: int, LastDatabaseEtag: int, CountOfIndexes: int, CountOfDocuments: int, CountOfRevisionDocuments: int, CountOfDocumentsConflicts: int,
			CountOfTombstones: int, CountOfConflicts: int, CountOfAttachments: int, CountOfUniqueAttachments: int, CountOfCounterEntries: int, CountOfTimeSeriesSegments: int,
			Indexes: object[], DatabaseChangeVector: string, DatabaseId: string, NumberOfTransactionMergerQueueOperations: int, Is64Bit: bool, Pager: string, LastIndexingTime: time | null,
			SizeOnDisk: Size, TempBuffersSizeOnDisk: Size, Storage: {TransactionId: int, DataFileBytes: int, JournalFileBytes: int, UnflushedBytes: int, SlowIO: int},
			CountOfIdentities?: int, CountOfCompareExchange?: int, CountOfCompareExchangeTombstones?: int, CountOfTimeSeriesDeletedRanges?: int}`},
		{
			Name: "Event", Description: "A write or a sync of an environment.",
			Definition: `{Sequence: int, Type: string, File: string, Start: time, Duration: number, Size: int, ...}`,
		},
		{
			Name: "Bar", Description: "A histogram bucket: the number of durations from the previous bucket's limit up to Below milliseconds.",
			Definition: `{Below: number | null, Count: int}`,
		},
		{Name: "Environment", Definition: `{Name: string, Type: string, Path: string, LastSequence: int, SlowAfter: number,
			Totals: {Type: string, Count: int, Failed: int, Slow: int, Size: int, Duration: number, AverageDuration: number, MaxDuration: number, Histogram: Bar[]}[],
			History: {Type: string, Start: time, End: time, Count: int, Size: int, Duration: number, AverageDuration: number, MaxDuration: number}[],
			Running: object[], Slow: Event[], Files: {File: string, Recent: Event[]}[]}`},
		{Name: "PackageFiles", Definition: `{Files: {Name: string, Holds: string}[]}`},
		{
			Name: "JobRun", Description: "One run of a background job.",
			Definition: `{Start: time, Duration: number, Processed: int, Error?: string}`,
		},
		{Name: "TaskList", Definition: `{NodeTag: string, HasLeader: bool, Tasks: Task[]}`},
		{Name: "Task", Description: "Background work that one node does for all replicas of a database.", Definition: `{Database: string, Name: string, Kind: string, Key: int,
			State: 'Active' | 'Failing' | 'Starting' | 'Moving' | 'Paused' | 'Stopped', Owner: string | null, Why: string, Holder: string | null, Term: int,
			PreferredNode: string | null, Pinned: bool, Paused: bool, Position: string | null, Seekable: bool, Processed: int, LastProgress: time | null,
			Lag: {Items: int, More: bool, Since: time | null} | null, LastError: {At: time, Node: string, Message: string} | null,
			TaskId?: int, ConnectionString?: string | null, Target?: {Driver: string | null, Location: string} | null,
			Details?: {Status: 'Running' | 'Idle' | 'Retrying' | 'Paused', Reason: string | null, NextTry: time | null, Guarantee: string | null, Note: string | null,
			DeadLetters: int | null, HeldTombstones: int | null}}`},
		{Name: "StorageReport", Definition: `{Results: {Name: string, Type: string, Report: {
			DataFile: {AllocatedSpaceInBytes: int, UsedSpaceInBytes: int, FreeSpaceInBytes: int, PreallocatedSpaceInBytes: int, BeyondFileInBytes: int, BitmapBytes: int, ReservedBytes: int},
			Journals: {Name: string, AllocatedSpaceInBytes: int}[], TempFiles: {Name: string, AllocatedSpaceInBytes: int}[], Structures: object[],
			TotalBytes: int, HeaderBytes: int, UnflushedBytes: int}}[],
			ConflictRevisions?: {Count: int, SizeInBytes: int}, HeldTombstones?: {For: string, Count: int}[]}`},
	}...)
}

// requestHeaders describes the request headers that routes refer to by name. Each entry has the
// header's name, type and description.
func requestHeaders() []openapi.Param {
	return []openapi.Param{
		{
			"If-Match", "string", "write only if the document still has this change vector; if *, only if it exists; if empty, only if it does not",
		},
		{"If-None-Match", "string", "the ETag of an earlier response: the status is 304 if nothing has changed"},
		{"Rookery-Snapshot", "string", "the token of the snapshot to read from"},
		{web.WriteIDHeader, "string", "WRITER/NUMBER: the write is applied once, however often it is sent"},
		{web.TriedNodesHeader, "string", "tags of the nodes that may have received this write already, separated by commas"},
	}
}
