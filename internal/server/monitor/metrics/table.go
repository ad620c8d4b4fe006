package metrics

import "slices"

// Type is the type of a metric, as Prometheus names it.
type Type string

// The types of metrics.
const (
	Gauge     Type = "gauge"
	Counter   Type = "counter" // starts again at zero when its source is reopened
	Histogram Type = "histogram"
)

// Definition describes one metric.
type Definition struct {
	Name   Name
	Type   Type
	Labels []string // the names of the labels, in the order of Series.Labels
	Help   string
	Note   string // what Series.Note holds, if the metric has notes
	// Internal marks a metric that only alert rules, charts and other views use. It is not exported
	// under its own name.
	Internal bool
}

// Definitions returns all metrics. The caller must not modify the result.
func Definitions() []Definition { return definitions }

// Lookup returns the definition of a metric, and reports whether there is one.
func Lookup(name Name) (Definition, bool) {
	i := slices.IndexFunc(definitions, func(d Definition) bool { return d.Name == name })
	if i < 0 {
		return Definition{}, false
	}
	return definitions[i], true
}

// definitions joins the tables. A feature with many metrics has its table in a file table_*.go.
var definitions = slices.Concat(
	diagnosisDefinitions,
	mainDefinitions,
	memoryDefinitions,
	ravenDefinitions,
	symptomDefinitions,
	traceDefinitions,
	viewDefinitions,
)

var mainDefinitions = []Definition{
	{
		Name: BuildInfo, Type: Gauge, Labels: []string{"version", "node", "cluster_id"},
		Help: "Always 1. The labels identify the node.",
	},
	{
		Name: UncleanStartsTotal, Type: Counter,
		Help: "Starts after a crash or a kill, according to the event log.",
		Note: "when the previous run ended, and its memory use",
	},
	{
		Name: CPUUsedRatio, Type: Gauge,
		Help: "Share of the available processors that the process uses.",
		Note: "the index, task or query that uses most, under high load",
	},
	{
		Name: MemoryBytes, Type: Gauge, Labels: []string{"part"},
		Help: "Memory that the process holds, by part. The parts do not overlap.",
		Note: "for the heap, the function whose allocations grew most",
	},
	{Name: MemoryAvailableBytes, Type: Gauge, Help: "Memory that the process can still use."},
	{Name: MemoryLow, Type: Gauge, Help: "0 normally, 1 if memory is low, 2 if it is extremely low."},
	{
		Name: OpenFilesRatio, Type: Gauge,
		Help: "Open file descriptors as a share of their limit.",
		Note: "the limit, and what has the files open",
	},
	{
		Name: SourceAgeSeconds, Type: Gauge,
		Help: "How long the oldest measurement is overdue. It grows while a source hangs.",
		Note: "the source",
	},
	{Name: SeriesDropped, Type: Gauge, Help: "Series that are not exported because of Monitoring.MaxSeries."},
	{
		Name: CertificateExpiry, Type: Gauge, Labels: []string{"kind"},
		Help: "When the first certificate of this kind expires.",
		Note: "the name of the certificate",
	},
	{
		Name: AuthRefusalsTotal, Type: Counter,
		Help: "Requests and logins refused for their credentials or permissions.",
	},
	{Name: Connections, Type: Gauge, Labels: []string{"kind"}, Help: "Open connections."},

	{
		Name: RequestsTotal, Type: Counter, Labels: []string{"class", "code"},
		Help: "Completed requests, by class of route and of status.",
	},
	{Name: RequestDurationSeconds, Type: Histogram, Labels: []string{"class"}, Help: "Time to serve a request."},
	{Name: RequestsRunning, Type: Gauge, Labels: []string{"class"}, Help: "Requests that are being served."},
	{Name: RequestsQueued, Type: Gauge, Help: "Requests that wait to start because the node is busy."},
	{Name: RequestsRefusedTotal, Type: Counter, Help: "Requests refused because the node was overloaded."},

	{Name: DiskFreeBytes, Type: Gauge, Help: "Free space on the file system of the data directory."},
	{Name: DiskSizeBytes, Type: Gauge, Help: "Size of the file system of the data directory."},
	{
		Name: DiskOldestWriteSeconds, Type: Gauge,
		Help: "How long the oldest unfinished write has been running.",
		Note: "the file",
	},
	{
		Name: DiskDurationSeconds, Type: Histogram, Labels: []string{"op"},
		Help: "Duration of disk operations: journal, data or sync.",
	},
	{Name: DiskWrittenBytesTotal, Type: Counter, Labels: []string{"op"}, Help: "Bytes written."},

	{Name: ClusterHasLeader, Type: Gauge, Help: "1 if this node knows a leader."},
	{Name: ClusterIsLeader, Type: Gauge, Help: "1 if this node is the leader."},
	{Name: ClusterTerm, Type: Gauge, Help: "The current Raft term."},
	{Name: ClusterAppliedIndex, Type: Gauge, Help: "Index of the last Raft entry that this node applied."},
	{
		Name: ClusterLeaderChangesTotal, Type: Counter,
		Help: "Unplanned changes of the leader. Handovers are not counted.",
		Note: "the reason for the last change",
	},
	{
		Name: ClusterProposalDurationSeconds, Type: Histogram,
		Help: "Time from proposing a cluster command until it is applied.",
	},
	{
		Name: ClusterSettingsDiffering, Type: Gauge,
		Help: "Settings that should be equal on all nodes and are not.",
		Note: "each key with its values",
	},
	{
		Name: PeerUp, Type: Gauge, Labels: []string{"peer"},
		Help: "1 if health reports of the peer arrive, directly or through another node.",
	},
	{
		Name: PeerLinkUp, Type: Gauge, Labels: []string{"peer"},
		Help: "1 if this node reaches the peer directly.",
		Note: "the address of the peer",
	},
	{
		Name: PeerClockOffsetSeconds, Type: Gauge, Labels: []string{"peer"},
		Help: "How far the peer's clock is ahead of this node's clock.",
	},

	{
		Name: DatabaseUp, Type: Gauge, Labels: []string{"database"},
		Help: "1 if the database is open, 0 if it has failed. Absent while it is disabled or opening.",
		Note: "the error",
	},
	{
		Name: DatabaseWritable, Type: Gauge, Labels: []string{"database"},
		Help: "1 if the database accepts writes.",
		Note: "the error",
	},
	{Name: DatabaseDocuments, Type: Gauge, Labels: []string{"database"}, Help: "Number of documents."},
	{
		Name: DatabaseConflicts, Type: Gauge, Labels: []string{"database"},
		Help: "Documents with an unresolved conflict.",
	},
	{
		Name: DatabaseSizeBytes, Type: Gauge, Labels: []string{"database", "kind"},
		Help: "Disk space used, by kind of file.",
	},
	{
		Name: DatabaseHeldBackBytes, Type: Gauge, Labels: []string{"database"},
		Help: "Space that cannot be reused because a reader still needs it.",
		Note: "the reader",
	},
	{Name: DatabaseWritesTotal, Type: Counter, Labels: []string{"database"}, Help: "Committed write transactions."},
	{Name: DatabaseWritesQueued, Type: Gauge, Labels: []string{"database"}, Help: "Writes that wait for a commit."},
	{
		Name: DatabaseCommitDurationSeconds, Type: Histogram, Labels: []string{"database"},
		Help: "Time to make a batch of writes durable.",
	},
	{
		Name: DatabaseStallSecondsTotal, Type: Counter, Labels: []string{"database", "cause"},
		Help: "Time during which writes were stalled.",
	},
	{Name: DatabaseQueriesTotal, Type: Counter, Labels: []string{"database"}, Help: "Completed queries."},
	{Name: DatabaseQuerySecondsTotal, Type: Counter, Labels: []string{"database"}, Help: "Time spent on queries."},
	{
		Name: DatabaseChecksumFailuresTotal, Type: Counter, Labels: []string{"database"},
		Help: "Reads that found damaged data.",
		Note: "the file and the page",
	},
	{
		Name: DatabaseMembers, Type: Gauge, Labels: []string{"database"},
		Help: "Replicas that are up-to-date members of the database group.",
		Note: "the other replicas and their states",
	},
	{
		Name: DatabaseReplicationFactor, Type: Gauge, Labels: []string{"database"},
		Help: "Number of replicas that the database should have.",
	},

	{
		Name: ReplicationConnected, Type: Gauge, Labels: []string{"database", "peer"},
		Help: "1 if this replica is connected to the peer's replica.",
		Note: "the last error",
	},
	{
		Name: ReplicationLagSeconds, Type: Gauge, Labels: []string{"database", "peer"},
		Help: "Age of the oldest change that the peer lacks.",
	},
	{
		Name: ReplicationLagItems, Type: Gauge, Labels: []string{"database", "peer"},
		Help: "Changes that the peer lacks.",
	},

	{
		Name: IndexState, Type: Gauge, Labels: []string{"database", "index", "state"},
		Help: "1 for the current state of the index. Other states are absent.",
	},
	{
		Name: IndexLagSeconds, Type: Gauge, Labels: []string{"database", "index"},
		Help: "How long the index has been behind the documents.",
	},
	{Name: IndexEntries, Type: Gauge, Labels: []string{"database", "index"}, Help: "Number of index entries."},
	{
		Name: IndexErrorsTotal, Type: Counter, Labels: []string{"database", "index"},
		Help: "Errors while indexing.",
		Note: "the last error",
	},
	{
		Name: IndexBusySecondsTotal, Type: Counter, Labels: []string{"database", "index"},
		Help: "Time spent on indexing.",
	},

	{
		Name: TaskState, Type: Gauge, Labels: []string{"database", "kind", "task", "state"},
		Help: "1 for the current state of a task that this node owns. Other states are absent.",
		Note: "the last error",
	},
	{
		Name: TaskLagItems, Type: Gauge, Labels: []string{"database", "kind", "task"},
		Help: "Changes that the task has not processed yet.",
		Note: "\"at least\", if counting stopped early",
	},
	{
		Name: TaskLagSeconds, Type: Gauge, Labels: []string{"database", "kind", "task"},
		Help: "Age of the oldest change that the task has not processed.",
	},
	{
		Name: TaskProcessedTotal, Type: Counter, Labels: []string{"database", "kind", "task"},
		Help: "Items that the task has processed.",
		Note: "the ID of a subscription",
	},
	{
		Name: TaskFailuresTotal, Type: Counter, Labels: []string{"database", "kind", "task"},
		Help: "Times that the task began to fail, or failed with a different error.",
	},
	{
		Name: TaskDeadLetters, Type: Gauge, Labels: []string{"database", "kind", "task"},
		Help: "Items that the task has set aside as dead letters.",
	},

	{Name: BackupLastSuccess, Type: Gauge, Labels: []string{"database"}, Help: "When a backup task last succeeded."},
	{Name: BackupLastProven, Type: Gauge, Labels: []string{"database"}, Help: "When a restore drill last succeeded."},
	{
		Name: BackupUnprotectedSeconds, Type: Gauge, Labels: []string{"database"},
		Help: "Age of the oldest write that a continuous backup may lack.",
		Note: "\"paused\", if all continuous tasks are paused",
	},

	{
		Name: AlertActive, Type: Gauge, Labels: []string{"alert", "severity", "database", "subject"},
		Help: "1 while the alert is raised, otherwise absent.",
		Note: "the text of the alert",
	},
	{
		Name: QuarantinedItems, Type: Gauge, Labels: []string{"database", "task"}, Internal: true,
		Help: "Items that an index or a task skips, because the node crashed on them.",
	},
	{
		Name: RecentUncleanStarts, Type: Gauge, Internal: true,
		Help: "Starts after a crash or a kill in the last 15 minutes.",
	},
	{
		Name: PeerLastReport, Type: Gauge, Labels: []string{"peer"}, Internal: true,
		Help: "When the last health report of the peer arrived.",
	},
	{
		Name: DatabasePlannedAbsences, Type: Gauge, Labels: []string{"database"}, Internal: true,
		Help: "Replicas that are not members because they are new or their node is drained.",
	},
	{
		Name: DatabaseHeldBackLimit, Type: Gauge, Labels: []string{"database"}, Internal: true,
		Help: "Held-back space at which the reader is ended.",
	},
	{
		Name: AddressSpaceRatio, Type: Gauge, Internal: true,
		Help: "Used address space as a share of its limit.",
	},
	{
		Name: NodeRefused, Type: Gauge, Internal: true,
		Help: "1 if the cluster refuses this node.",
		Note: "the reason",
	},
	{
		Name: JoinRefused, Type: Gauge, Internal: true,
		Help: "1 if an attempt to join the cluster was refused in the last few seconds.",
		Note: "the node and the reason",
	},
	{
		Name: MemoryLockFailures, Type: Gauge, Internal: true,
		Help: "Failed attempts to lock decrypted pages in memory.",
	},
	{
		Name: UnsafeSetting, Type: Gauge, Labels: []string{"key"}, Internal: true,
		Help: "1 for each setting that endangers data.",
		Note: "the danger",
	},
	{
		Name: BackupRequired, Type: Gauge, Internal: true,
		Help: "1 in production mode, otherwise 0. Absent if no backups are expected.",
	},
	{
		Name: HintOccurrences, Type: Gauge, Labels: []string{"hint", "database"}, Internal: true,
		Help: "How often the reason for a hint has occurred.",
		Note: "the latest example",
	},

	{
		Name: DatabaseDiskFull, Type: Gauge, Labels: []string{"database"}, Internal: true,
		Help: "1 if the database refuses writes for lack of space.",
		Note: "the error",
	},
	{
		Name: ReplicationPosition, Type: Gauge, Labels: []string{"database", "peer"}, Internal: true,
		Help: "The etag up to which the peer has acknowledged changes.",
	},
	{
		Name: IndexPosition, Type: Gauge, Labels: []string{"database", "index"}, Internal: true,
		Help: "A number that changes whenever the index makes progress.",
	},
	{
		Name: BackupTasks, Type: Gauge, Labels: []string{"database"}, Internal: true,
		Help: "Number of enabled backup tasks.",
	},
	{
		Name: BackupWarning, Type: Gauge, Labels: []string{"database", "kind"}, Internal: true,
		Help: "1 for each kind of warning of the database's backup tasks.",
		Note: "the task, the target and the error",
	},
	{
		Name: CertificateRenews, Type: Gauge, Labels: []string{"kind"}, Internal: true,
		Help: "1 if the certificate is renewed automatically, and its renewal is not overdue.",
	},
}
