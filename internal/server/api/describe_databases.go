package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeDatabase() []openapi.Route {
	failure := openapi.Param{"failure", "string", "check: the request is a health check, which fails on a node that its cluster refuses"}
	return []openapi.Route{
		{
			At: "GET /databases/{db}/stats", Does: "Returns database statistics.", Gives: []string{"200 Stats", "304"},
			Query: []openapi.Param{failure, {"wait-for-indexing", "string", "accepted and ignored"}},
		},
		{At: "GET /databases/{db}/stats/live", Does: "Sends database and index statistics over a WebSocket.", Gives: []string{"101", "400 text/plain string"}},
		{
			At: "GET /databases/{db}/stats/history", Does: "Returns the writes, indexing and size of the last five minutes.",
			Gives: []string{"200 {Results: {Time: time, LastEtag: int, Indexed: int, Size: int}[]}"},
		},
		{At: "GET /databases/{db}/stats/essential", Does: "Returns the same as /stats: newer clients ask here.", Gives: []string{"200 Stats", "304"}},
		{At: "GET /databases/{db}/stats/detailed", Does: "Returns database statistics, including identities and compare-exchange values.", Gives: []string{"200 Stats", "304"}},
		{
			At: "GET /databases/{db}/collections/stats", Does: "Returns the number of documents in each collection.", Headers: []string{"Rookery-Snapshot"},
			Gives: []string{"200 {CountOfDocuments: int, CountOfConflicts: int, Collections: {[name]: int}}"},
		},
		{
			At: "GET /databases/{db}/collections/stats/detailed", Does: "The same with bytes.", Headers: []string{"Rookery-Snapshot"},
			Gives: []string{`200 {CountOfDocuments: int, CountOfConflicts: int, Collections: {[name]: {Name: string, CountOfDocuments: int, Size: Size, DocumentsSize: Size,
				DocumentsSizeBeforeCompression: Size, TombstonesSize: Size, RevisionsSize: Size}}}`},
		},
		{
			At: "GET /databases/{db}/collections/schema", Does: "Returns the fields of a collection with their types and example values, from a sample.", Headers: []string{"Rookery-Snapshot"},
			Query: []openapi.Param{{"name!", "string", "the collection"}, {"sample", "int", "how many documents to examine: 1,000 by default, 10,000 at most"}},
			Gives: []string{`200 {Collection: string, Documents: int, Sampled: int, Truncated: bool, Fields: {Path: string, Count: int, Types: {[type]: int}, Samples: any[]}[]}`},
		},
		{At: "GET /databases/{db}/healthcheck", Does: "Checks that the database is online and accepts writes.", Gives: []string{"204"}},
		{At: "GET /databases/{db}/info/tcp", Does: "Returns this node's address for TCP workers and for other nodes.", Gives: []string{"200 Tcp"}},
		{
			At: "GET /databases/{db}/configuration/client", Does: "Returns the client configuration of the database.", Headers: []string{"If-None-Match"},
			Gives: []string{"200 {Etag: int, Configuration: object | null}", "304"},
		},
		{
			At: "PUT /databases/{db}/admin/configuration/client", Does: "Sets the client configuration of the database.", Query: []openapi.Param{requestID},
			Takes: []string{"object"}, Gives: []string{"204"},
		},
		{
			At: "GET /databases/{db}/admin/configuration/settings", Does: "Lists the effective settings of the database and their sources.", Gives: []string{"200 Settings"},
		},
		{
			At: "PUT /databases/{db}/admin/configuration/settings", Does: "Replaces the settings of a database. They take effect when the database reloads.", Query: []openapi.Param{requestID},
			Takes: []string{"{[key]: string | null}"}, Gives: []string{"204"},
		},
		{At: "GET /databases/{db}/admin/record", Does: "The record of a database.", Gives: []string{"200 DatabaseRecord"}},
		{
			At: "POST /databases/{db}/studio/sample-data", Does: "Adds sample data to an empty database.",
			Query: []openapi.Param{{"operateOnTypes", "string[]", "what to create: Documents with pictures are always, Indexes as long as nothing is said, RevisionDocuments"}}, Gives: []string{"204"},
		},
		{
			At: "GET /databases/{db}/studio/collections/preview", Does: "A page of a table of documents, the last written first.", Headers: []string{"If-None-Match", "Rookery-Snapshot"},
			Query: []openapi.Param{ofCollection, {"column", "string[]", "paths of the fields to show, such as Address.City; all when there is none"}, start, pageSize},
			Gives: []string{`200 {TotalResults: int, Results: {Id: string, Collection: string, ChangeVector: string, LastModified: time, Size: int, Values: {[column]: any}, Cut: string[]}[],
				AvailableColumns: string[]}`, "304"},
		},
		{
			At: "GET /databases/{db}/studio/collections/fields", Does: "The fields that documents have, by a sample of them.", Headers: []string{"Rookery-Snapshot"},
			Query: []openapi.Param{ofCollection}, Gives: []string{`200 {DocumentsSampled: int, IsCut: bool,
				Fields: {Name: string, Documents: int, Types: ('Null' | 'Boolean' | 'Number' | 'String' | 'Array' | 'Object')[]}[]}`},
		},
		{
			At: "POST /databases/{db}/admin/transactions/start-recording", Does: "Starts recording write commands to a file.",
			Takes: []string{"{File: string}"}, Gives: []string{"204"},
		},
		{At: "POST /databases/{db}/admin/transactions/stop-recording", Does: "Stops the recording.", Gives: []string{"204"}},
		{
			At: "POST /databases/{db}/transactions/replay", Does: "Replays a recording.",
			Query: []openapi.Param{{"operationId", "int", "accepted and ignored"}}, Takes: []string{"*/*"},
			Gives: []string{"200 {ExecutedCommands: int, Transactions: int, SkippedCommands: int, CutShort: bool}"},
		},
	}
}

func describeInside() []openapi.Route {
	return []openapi.Route{
		{
			At: "GET /databases/{db}/debug/io-metrics", Does: "Returns disk I/O metrics.",
			Query: []openapi.Param{{"pageSize", "int", "how many events at most"}, {"format", "'json' | 'file'", "file: an export to keep"}},
			Gives: []string{"200 {Database: string, Node: string, Environments: Environment[]}", "200 application/x-ndjson"},
		},
		{At: "GET /databases/{db}/debug/io-metrics/live", Does: "The same on a WebSocket, as it happens.", Gives: []string{"101", "400 text/plain string"}},
		{
			At: "GET /databases/{db}/debug/perf-metrics", Does: "Returns write and commit metrics, and the longest recent write stalls with their likely cause.",
			Gives: []string{`200 {Transactions: {Count: int, Size: int}, Queue: {Waiting: int}, Batches: {Count: int, Commands: int, Refused: int, LargestBatch: int, Size: int, Duration: number,
				AverageDuration: number, MaxDuration: number, Histogram: Bar[], Recent: {Start: time, Duration: number, Commands: int, Refused: int, Size: int}[]},
				Stalls: {Start: time, Duration: number, Commands: int, Refused: int, Size: int, Cause: string, Index?: string}[]}`},
		},
		{
			At: "GET /databases/{db}/debug/performance-hints", Does: "Lists performance hints.",
			Gives: []string{`200 {Results: {Type: string, Title: string, Message: string, Database: string, Environment: string, Count: int, Running: object[], Recent: Event[]}[], TotalResults: int}`},
		},
		{
			At: "GET /databases/{db}/debug/txinfo", Does: "Lists open transactions, and the requests and snapshots that have held a state for long, with the bytes of journals that stay on the disk for them.",
			Gives: []string{`200 {Environments: {Name: string, Type: string,
				Transactions: {Kind: 'Read' | 'Write' | 'Commit', Id: int, Count?: int, Age: number, ReplacedAge?: number, PagesHeld?: int, HeldBytes?: int}[]}[],
				Readers: {Request: string, Since: time, TransactionId: int, HeldBytes: int}[]}`},
		},
		{
			At: "GET /databases/{db}/debug/jobs", Does: "Lists background jobs with their last and next runs.",
			Gives: []string{`200 {Jobs: {Name: string, RunsOn: 'EachNode' | 'OneNode', Enabled: bool, NextRun: time | null, LastRun: JobRun | null, LastFailure: JobRun | null}[]}`},
		},
		{
			At: "GET /databases/{db}/debug/change-feed", Does: "Lists change feed consumers with the tombstones they hold back.",
			Gives: []string{"200 {Consumers: {Name: string, Position: int, TombstonesHeldBack: int, Status: string}[]}"},
		},
		{
			At: "GET /databases/{db}/debug/replication", Does: "Lists the links to the other members of the database group, with their lag.",
			Gives: []string{"200 {Links: {Node: string, Connected: bool, ConfirmedEtag: int, Pending: int, PendingBytes: int, LagInMs: int, TombstonesHeldBack: int, Overdue: bool, Error: string | null}[]}"},
		},
		{
			At: "GET /databases/{db}/debug/info-package", Does: "Returns the debug package of a database as a ZIP file.",
			Query: []openapi.Param{listedOnly}, Gives: []string{"200 application/zip", "200 PackageFiles"},
		},
		{At: "GET /databases/{db}/debug/queries/running", Does: "Lists running queries.", Gives: []string{"200 RunningQueries"}},
		{At: "GET /databases/{db}/debug/queries/running/live", Does: "The same on a WebSocket, as long as any runs.", Gives: []string{"101", "400 text/plain string"}},
		{
			At: "POST /databases/{db}/debug/queries/kill", Does: "Kills a running query.",
			Query: []openapi.Param{{"id!", "int", "its QueryId"}, {"indexName", "string", "the index that answers it: another one is an error"}}, Gives: []string{"204"},
		},
		{
			At: "GET /databases/{db}/debug/storage/report", Does: "Returns the storage report of the database.",
			Query: []openapi.Param{{"details", "bool", "read all pages to measure how full they are"}, {"name", "string", "only the environments of this name: documents, or an index"}}, Gives: []string{"200 StorageReport"},
		},
		{
			At: "GET /databases/{db}/debug/storage/all-environments/report", Does: "The same, by another name.",
			Query: []openapi.Param{{"details", "bool", "read all pages to measure how full they are"}, {"name", "string", "only the environments of this name: documents, or an index"}}, Gives: []string{"200 StorageReport"},
		},
	}
}

func describeDatabases() []openapi.Route {
	return []openapi.Route{
		{
			At: "GET /databases", Does: "Lists all databases.", Query: []openapi.Param{start, pageSizeAll, {"namesOnly", "bool", "names and nothing else"}},
			Gives: []string{"200 {Databases: (string | object)[]}"},
		},
		{At: "GET /admin/databases", Does: "The record of a database.", Query: []openapi.Param{databaseName}, Gives: []string{"200 DatabaseRecord", "404"}},
		{
			At: "PUT /admin/databases", Does: "Creates a database or updates its record.",
			Query: []openapi.Param{databaseName, {"replicationFactor", "int = 1", "on how many nodes"}, requestID}, Takes: []string{"DatabaseRecord"},
			Gives: []string{"201 DatabaseChanged"},
		},
		{
			At: "DELETE /admin/databases", Does: "Deletes databases.", Query: []openapi.Param{requestID},
			Takes: []string{"{DatabaseNames: string[], HardDelete?: bool, FromNodes?: string[] | null, TimeToWaitForConfirmation?: span | int | null}"},
			Gives: []string{"200 {RaftCommandIndex: int, PendingDeletes: string[]}"},
		},
		{At: "POST /admin/databases/enable", Does: "Enables databases.", Query: []openapi.Param{requestID}, Takes: []string{"Names"}, Gives: []string{"200 Toggled"}},
		{At: "POST /admin/databases/disable", Does: "Disables databases.", Query: []openapi.Param{requestID}, Takes: []string{"Names"}, Gives: []string{"200 Toggled"}},
		{
			At: "POST /admin/databases/set-lock", Does: "Sets the delete lock mode of databases.", Query: []openapi.Param{requestID},
			Takes: []string{"{DatabaseNames: string[], Mode: 'Unlock' | 'PreventDeletesIgnore' | 'PreventDeletesError'}"}, Gives: []string{"204"},
		},
		{
			At: "PUT /admin/databases/node", Does: "Adds a replica of a database on another node. It becomes a member of the group when its data and indexes are up to date.",
			Query: []openapi.Param{databaseName, {"node", "string", "tag of the node; by default one without a replica"}, {"mentor", "string", "tag of the member that feeds it; by default the cluster chooses"}, requestID},
			Gives: []string{"201 DatabaseChanged"},
		},
		{
			At: "POST /admin/databases/promote", Does: "Makes a replica a member of its group at once.",
			Query: []openapi.Param{databaseName, {"node", "string", "tag of the node"}, requestID}, Gives: []string{"201 DatabaseChanged"},
		},
		{
			At: "POST /admin/replication/conflicts/solver", Does: "Sets how conflicts are resolved: by a script for each collection, or to the latest version.",
			Query: []openapi.Param{databaseName, requestID}, Takes: []string{"{ResolveToLatest?: bool, ResolveByCollection?: object | null} | null"}, Gives: []string{"200 {Key: string, RaftCommandIndex: int, Solver: object | null}"},
		},
		{
			At: "POST /admin/databases/dynamic-node-distribution", Does: "Sets whether the observer replaces lost replicas of a database.",
			Query: []openapi.Param{databaseName, {"enabled", "bool", "required"}, {"enable", "bool", "the same as enabled"}, requestID}, Gives: []string{"204"},
		},
		{
			At: "POST /admin/databases/reorder", Does: "Sets the order in which clients prefer the members of a group.", Query: []openapi.Param{databaseName, requestID},
			Takes: []string{"{MembersOrder: string[], Fixed?: bool}"}, Gives: []string{"201 DatabaseChanged", "204"},
		},
		{
			At: "POST /admin/databases/topology/modify", Does: "Puts a database on these nodes and on no others.", Query: []openapi.Param{databaseName, requestID},
			Takes: []string{"{Members: string[], Promotables?: string[] | null, Rehabs?: string[] | null, ...}"}, Gives: []string{"200 {RaftCommandIndex: int}"},
		},
		{
			At: "POST /admin/compact", Does: "Starts an operation that compacts a database.",
			Takes: []string{"{DatabaseName: string, Documents?: bool, Indexes?: string[] | null, SkipOptimizeIndexes?: bool}"}, Gives: []string{"202 Begun"},
		},
		{
			At: "POST /admin/secrets", Does: "Stores the encryption key for a new encrypted database.",
			Query: []openapi.Param{databaseName, {"node", "string[]", "the tag of the node that is asked"}}, Takes: []string{"text/plain string"}, Gives: []string{"201"},
		},
		{At: "GET /admin/secrets/generate", Does: "Generates a random encryption key without storing it.", Gives: []string{"200 text/plain string"}},
	}
}

func describeOperations() []openapi.Route {
	id := []openapi.Param{{"id!", "int", "the operation's id"}, nodeTag}
	return []openapi.Route{
		{At: "GET /operations/state", Does: "Returns the state of a server operation.", Query: id, Gives: []string{"200 Operation"}},
		{At: "GET /databases/{db}/operations/state", Does: "Returns the state of a database operation.", Query: id, Gives: []string{"200 Operation"}},
		{At: "POST /admin/operations/kill", Does: "Cancels a server operation.", Query: id, Gives: []string{"204"}},
		{At: "POST /databases/{db}/operations/kill", Does: "Cancels a database operation.", Query: id, Gives: []string{"204"}},
		{At: "GET /databases/{db}/operations/next-operation-id", Does: "Returns a new operation ID.", Gives: []string{"200 OperationId"}},
		{At: "GET /admin/operations/next-operation-id", Does: "Returns a new operation ID for a server operation.", Gives: []string{"200 OperationId"}},
		{At: "GET /databases/{db}/operations", Does: "Lists running and recent operations of the database.", Gives: []string{"200 Operations"}},
		{At: "GET /admin/operations", Does: "Lists running and recent operations of the server.", Gives: []string{"200 Operations"}},
	}
}

func describeNode() []openapi.Route {
	forceChange := openapi.Param{"force", "bool", "make the change even if the nodes that respond are no majority afterwards"}
	return []openapi.Route{
		{
			At: "GET /topology", Does: "Returns the topology of a database.",
			Query: updateReasons(databaseName,
				openapi.Param{"applicationIdentifier", "string", "who asks; means nothing to the server"},
				openapi.Param{"private", "bool", "accepted and ignored"},
			),
			Gives: []string{"200 {Etag: int, Nodes: {Url: string, Database: string, ClusterTag: string, ServerRole: string}[], RetryableWrites: bool}"},
		},
		{
			At: "GET /cluster/topology", Does: "Returns the cluster topology.", Query: updateReasons(openapi.Param{"tag", "string", "accepted and ignored"}),
			Gives: []string{`200 {Topology: {TopologyId: string, AllNodes: {[tag]: string}, Members: {[tag]: string}, Promotables: {[tag]: string}, Watchers: {[tag]: string},
				LastNodeId: string, Etag: int}, Etag: int, Leader: string | null, NodeTag: string, CurrentState: string, CurrentTerm: int, Status: object, ...}`},
		},
		{
			At: "GET /cluster/node-info", Does: "Describes this node.",
			Gives: []string{"200 {NodeTag: string, TopologyId: string, CurrentState: string, ServerRole: string, Production: bool, NumberOfCores: int, BuildInfo: object, OsInfo: object, ...}"},
		},
		{
			At: "GET /rachis/waitfor", Does: "Answers when this node has applied the cluster's log up to an index.",
			Query: []openapi.Param{{"index", "int", "the RaftCommandIndex that a node has answered"}}, Gives: []string{"204"},
		},
		{
			At: "GET /admin/cluster/status", Does: "Returns the state of the whole cluster: nodes with their health and load, replicas with their replication lag, and recent events. Any node can answer; the data is about a second old.",
			Gives: []string{`200 {NodeTag: string, Leader: string | null, Term: int, ObserverSuspended: bool, Upgrade: Upgrade,
				Nodes: {Tag: string, Url: string, Role: 'Leader' | 'Member' | 'Promotable' | 'Watcher', Responds: bool, LastHeard: time | null, Error: string | null,
				AwaySince: time | null, Draining: bool, Started: time | null, Version: string, Problems: {Kind: string, Database?: string, Text: string}[],
				Unreached: string[], Load: {Cpu: number | null, MachineCpu: number | null, Memory: int, AvailableMemory: int, RequestsPerSecond: number, PendingWrites: int}}[],
				Databases: {Name: string, Disabled: bool, Members: string[], Promotables: string[], Replicas: {Node: string, LastEtag: int, Documents: int}[],
				Rehabs: string[], Leaving: string[], ReplicationFactor: int, DynamicNodesDistribution: bool, SurvivesNodeLoss: bool,
				CatchingUp: {Node: string, Role: 'Promotable' | 'Rehab', Mentor: string | null, Replaces: string | null, Status: ReplicaStatus, Reason: string | null}[],
				Links: {From: string, To: string, Connected: bool, Pending: int, PendingBytes: int, LagInMs: int, Reason: string | null}[]}[],
				Events: ` + eventShape + `[]}`},
		},
		describeEvents(),
		{
			At: "GET /admin/cluster/log", Does: "Returns how far this node's Raft log reaches, and how much of it is applied.",
			Gives: []string{"200 {Role: string, Term: int, FirstEntryIndex: int, LastLogEntryIndex: int, AppliedIndex: int}"},
		},
		{
			At: "GET /admin/debug/node/ping", Does: "Connects to each other node, and returns how long that took or why it failed.",
			Query: []openapi.Param{{"node", "string", "only the node with this tag"}, {"url", "string", "only the node with this URL"}},
			Gives: []string{"200 {Result: {NodeTag: string, Url: string, DurationInMs: int, Error?: string}[]}"},
		},
		{
			At: "PUT /admin/cluster/node", Does: "Adds a node to the cluster. Any node takes the request.",
			Query: []openapi.Param{{"url", "string", "URL of the node's HTTP API"}, {"tag", "string", "its tag, 1 to 4 upper-case letters; by default the next free one"}, {"watcher", "bool", "it follows, and does not vote"}, requestID},
			Gives: []string{"200 MembersChanged", "204"},
		},
		{
			At: "POST /admin/cluster/node", Does: "Changes the URL of a node that cannot announce its new one itself. Nodes normally do so when they start.",
			Query: []openapi.Param{{"nodeTag", "string", "tag of the node"}, {"url", "string", "new URL of its HTTP API"}, requestID}, Gives: []string{"200 MembersChanged"},
		},
		{
			At: "DELETE /admin/cluster/node", Does: "Removes a node from the cluster and from all database groups. Databases without another replica leave the cluster.",
			Query: []openapi.Param{{"nodeTag", "string", "tag of the node"}, forceChange, requestID}, Gives: []string{"200 MembersChanged", "204"},
		},
		{
			At: "GET /admin/cluster/drain", Does: "Returns how far a node is drained, and whether it is safe to stop. Any node can answer.",
			Query: []openapi.Param{{"nodeTag", "string", "tag of the node"}}, Gives: []string{"200 DrainProgress"},
		},
		{
			At: "POST /admin/cluster/drain", Does: "Takes a node out of service: leadership, tasks and clients move to other nodes.",
			Query: []openapi.Param{{"nodeTag", "string", "tag of the node"}, {"moveReplicas", "bool", "also move its replicas to other nodes"}, requestID}, Gives: []string{"200 DrainProgress"},
		},
		{
			At: "DELETE /admin/cluster/drain", Does: "Puts a drained node back into service.",
			Query: []openapi.Param{{"nodeTag", "string", "tag of the node"}, requestID}, Gives: []string{"200 DrainProgress"},
		},
		{
			At: "POST /admin/cluster/replace", Does: "Removes a node that is down, and keeps its tag, role and databases for an empty node that joins from its URL.",
			Query: []openapi.Param{{"nodeTag", "string", "tag of the node"}, {"url", "string", "URL of the new node, if it differs"}, forceChange, requestID}, Gives: []string{"200 MembersChanged", "204"},
		},
		{
			At: "POST /admin/cluster/promote", Does: "Lets a watcher vote.",
			Query: []openapi.Param{{"nodeTag", "string", "tag of the node"}, forceChange, requestID}, Gives: []string{"200 MembersChanged", "204"},
		},
		{
			At: "POST /admin/cluster/demote", Does: "Makes a member a watcher, which does not vote.",
			Query: []openapi.Param{{"nodeTag", "string", "tag of the node"}, forceChange, requestID},
			Gives: []string{"200 MembersChanged", "204"},
		},
		{At: "GET /admin/cluster/upgrade", Does: "Asks every node for its build, and returns whether the cluster version can be raised.", Gives: []string{"200 Upgrade"}},
		{
			At: "POST /admin/cluster/upgrade", Gives: []string{"200 Upgrade"},
			Does: "Finishes an upgrade: raises the cluster version, which switches on new features. Older builds cannot run afterwards. Fails with 409 unless every node is reachable and able.",
		},
		{At: "POST /admin/cluster/bootstrap", Does: "Accepted and ignored: each node is a cluster of one from its first start.", Gives: []string{"204"}},
		{At: "POST /admin/cluster/reelect", Does: "Makes the leader hand over to another node. Any node takes the request.", Gives: []string{"204"}},
		{
			At: "GET /admin/cluster/observer/decisions", Does: "Returns the last 256 decisions of the observer with their reasons, newest first. All nodes have the same.",
			Query: []openapi.Param{{"database", "string", "only those about this database"}},
			Gives: []string{`200 {LeaderNode: string | null, Term: int, Suspended: bool, ObserverLog: {Index: int, Term: int, Date: time,
				Action: 'Away' | 'Back' | 'Rotate' | 'Rehab' | 'Replace' | 'Promote' | 'Remove' | 'Suspend' | 'Resume', Database: string | null, Node: string | null, Reason: string, Message: string}[]}`},
		},
		{
			At: "POST /admin/cluster/observer/suspend", Does: "Stops the observer from changing database groups, or lets it go on.",
			Query: []openapi.Param{{"value", "bool", "true suspends, false resumes; required"}, requestID}, Gives: []string{"204"},
		},
		{
			At: "GET /admin/cluster/maintenance-stats", Does: "Returns the status of each node and of each replica on it, by tag and database name.",
			Gives: []string{`200 {[tag]: {Status: 'Ok' | 'Suspect' | 'Away', ReportedAt: time | null,
				Databases: {[name]: {Role: 'Member' | 'Promotable' | 'Rehab', Status: ReplicaStatus, LastEtag: int, Documents: int, Error: string | null}}}}`},
		},
		{At: "POST /admin/cluster/timeout", Does: "Starts an election. Nodes that still hear their leader don't vote: to replace a healthy one, use reelect.", Gives: []string{"204"}},
		{
			At: "POST /admin/console", Does: "Accepts the few scripts that test drivers of RavenDB clients send to form a cluster. Others are refused; no code is run.",
			Query: []openapi.Param{{"serverScript", "bool", "must be true"}}, Takes: []string{"{Script: string}"}, Gives: []string{"200 {Result: bool | null}"},
		},
		{
			At: "GET /admin/stats", Does: "Returns server metrics: CPU, memory, requests, disk I/O and databases.",
			Gives: []string{`200 {Time: time, Interval: number, Processor: {Cores: int, Process: number | null, Machine: number | null},
				Memory: {Resident: int, Limit: int, Available: int, Severity: string, Parts: {Name: string, Bytes: int}[]},
				Runtime: {Goroutines: int, Heap: int, Collections: int, Paused: number},
				Requests: {Running: int, Total: int, Unsecured: int, PerSecond: number, FailedPerSecond: number, ReceivedPerSecond: number, SentPerSecond: number, AverageDuration: number,
				P50: number, P95: number, P99: number},
				IO: {Type: string, PerSecond: number, BytesPerSecond: number, AverageDuration: number}[],
				Databases: {Name: string, Documents: int, Size: int, Indexes: int, StaleIndexes: int, IndexErrors: int, Queries: int,
					LastProvenRestore: time | null, UnprotectedSec: number | null}[]}`},
		},
		{
			At: "GET /admin/stats/history", Does: "Returns CPU and memory metrics of the last 30 minutes.",
			Gives: []string{`200 {Results: {Time: time, Resident: int, Available: int, Process: number | null, Machine: number | null, Goroutines: int, Heap: int, Collections: int,
				Paused: number}[]}`},
		},
		{At: "GET /admin/stats/live", Does: "Sends server metrics over a WebSocket.", Gives: []string{"101", "400 text/plain string"}},
		{
			At: "GET /admin/traffic-watch", Does: "Sends information about every HTTP request over a WebSocket.",
			Query: []openapi.Param{{"resourceName", "string", "the name of a database, to hear of its requests alone"}}, Gives: []string{"101", "400 text/plain string"},
		},
		{
			At: "GET /admin/traffic-history", Does: "Returns the number of HTTP requests in each second of the last five minutes.",
			Query: []openapi.Param{{"resourceName", "string", "the name of a database, to count only its requests"}, {"seconds", "int = 300", "how far to go back; 300 at most"}},
			Gives: []string{`200 {From: time, To: time, LastRequestId: int, Results: {Time: time, DatabaseName: string, HttpMethod: string, Route: string, ResponseStatusCode: int,
				Count: int, RequestSizeInBytes: int, ResponseSizeInBytes: int, ElapsedMilliseconds: number}[]}`},
		},
		{At: "GET /admin/logs/watch", Does: "Sends log messages over a WebSocket.", Gives: []string{"101", "400 text/plain string"}},
		{
			At: "GET /admin/logs/download", Does: "Returns recent log messages as a ZIP file.",
			Query: []openapi.Param{{"from", "string", "a time; what was logged before is left out"}, {"to", "string", "the same for what was logged after"}}, Gives: []string{"200 application/zip"},
		},
		{
			At: "GET /admin/logs/configuration", Does: "Returns the log configuration.",
			Gives: []string{"200 {CurrentMode: LogMode, Mode: LogMode, Path: string, UseUtcTime: bool, RetentionTime: string, RetentionSize: int | null, Compress: bool}"},
		},
		{
			At: "POST /admin/logs/configuration", Does: "Changes the log configuration until the server restarts.",
			Takes: []string{"{Mode: LogMode, RetentionTime?: string | null, RetentionSize?: int | null, Compress?: bool, Persist?: bool}"}, Gives: []string{"204"},
		},
		{At: "GET /admin/configuration/settings", Does: "Lists the server settings and their sources.", Gives: []string{"200 Settings"}},
		{
			At: "GET /admin/debug/info-package", Does: "Returns the debug package of the server and its databases as a ZIP file.",
			Query: []openapi.Param{{"database", "string[]", "names of databases; all that are open without it"}, listedOnly}, Gives: []string{"200 application/zip", "200 PackageFiles"},
		},
		{
			At: "GET /admin/debug/memory/stats", Does: "Returns memory usage details.",
			Gives: []string{`200 {Resident: int, Explained: int, Untouched: int, Anonymous: int, Limit: {Bytes: int, Source: string}, Severity: string, Available: int, LowLimit: int,
				Changes: object[], TimesGivenBack: int, AddressSpace: {Used: int, Limit: int, Warning: bool}, Parts: {Name: string, Bytes: int, InMemory: bool}[],
				DataFiles: {Path: string, Mapped: int, Resident: int}[], Databases: {Name: string, PagesHeld: int, PagesUnflushed: int}[], Profile: {[name]: int}}`},
		},
		{At: "GET /debug/queries/running", Does: "Lists running queries in all databases.", Gives: []string{"200 RunningQueries"}},
		{At: "GET /debug/queries/running/live", Does: "The same on a WebSocket, as long as any runs.", Gives: []string{"101", "400 text/plain string"}},
		{
			At: "GET /info/tcp", Does: "Returns this node's address for TCP workers and for other nodes.",
			Query: []openapi.Param{{"tcp", "string", "health-check: fail on a node that its cluster refuses; other values are ignored"}}, Gives: []string{"200 Tcp"},
		},
		{
			At: "GET /info/remote-task/tcp", Does: "Returns the TCP address and the certificate of the node that owns a subscription.",
			Query: []openapi.Param{
				{"database", "string", "the caller needs write access to it"},
				{"remote-task", "string", "the name of the subscription"},
				{"tag", "string", "accepted and ignored"},
				{"verify-database", "bool", "accepted and ignored: the database must exist"},
			},
			Gives: []string{"200 Tcp"},
		},
		{
			At: "GET /build/version", Does: "Returns the server version.",
			Query: []openapi.Param{{"health", "string", "check: fail on a node that its cluster refuses"}},
			Gives: []string{"200 {ProductVersion: string, BuildVersion: int, CommitHash: string, FullVersion: string, AssemblyVersion: string, Product: string, RookeryVersion: string}"},
		},
		{At: "GET /openapi.json", Does: "Returns this API description as OpenAPI 3.1.", Headers: []string{"If-None-Match"}, Gives: []string{"200 object", "304"}},
		{At: "GET /debug/routes", Does: "Lists all routes and the access level they require.", Gives: []string{"200 {Routes: {Method: string, Path: string, Needs: string}[]}"}},
		{At: "GET /", Does: "Returns the product name, the version and links.", Gives: []string{"200 {Product: string, Version?: string, NodeTag?: string, Links: string[]}"}},
	}
}
