package state

import "time"

const (
	// nameRunesMax bounds a database name. Clients and other tools know this bound.
	nameRunesMax = 128
	// requestsMax is how many request ids are remembered. A client repeats a request within seconds; more would only
	// make snapshots larger (about 100 bytes each).
	requestsMax = 1024
	// namesMax bounds the databases that one command may name.
	namesMax = 10_000
	// tagBytesMax bounds a node tag: change vectors of official clients hold at most four letters.
	tagBytesMax = 4
	// urlBytesMax bounds a node's URL.
	urlBytesMax = 2048
	// indexHistoryMax is how many definitions of an index are kept in its database's record. Clients know this bound.
	indexHistoryMax = 10
	// decisionsMax is how many decisions of the observer are kept: about 50 KB in each snapshot.
	decisionsMax = 256
	// ChangesMax bounds the changes of one Regroup, so that one entry does not push all earlier decisions out.
	ChangesMax = 64
	// removedMax is how many removed nodes are remembered, to tell them that they were.
	removedMax = 64
)

// The limits of subscriptions. All nodes must refuse the same, so a change needs a cluster version.
const (
	// SubscriptionsMax bounds the subscriptions of a database: each save copies a pointer for each.
	SubscriptionsMax = 4096
	// subscriptionNameBytesMax leaves room for the kind in taskNameBytesMax.
	subscriptionNameBytesMax = 256
	// Queries are in the memory of each node, and in each snapshot.
	subscriptionQueryBytesMax = 64 << 10
	allQueriesBytesMax        = 16 << 20
	orderByBytesMax           = 512

	visibilityTimeoutMin = 100 * time.Millisecond
	visibilityTimeoutMax = 12 * time.Hour
	retriesMax           = 1000
	retryAfterDefault    = time.Second
	retryAfterMaxDefault = 15 * time.Minute
	retryAfterMax        = 7 * 24 * time.Hour
	webhookDocsMax       = 4096
	webhookTimeoutMax    = 10 * time.Minute
)

// The limits of backup schedules. All nodes must refuse the same, so a change needs a cluster version.
const (
	// BackupsMax bounds the schedules of a database, and apart from those the server-wide ones.
	BackupsMax = 32
	// definedNameBytesMax is also for ongoing tasks and connection strings.
	definedNameBytesMax = 256
	// backupBytesMax bounds a definition with its secrets: room for a private key. A snapshot has a server-wide one once for each database.
	backupBytesMax = 64 << 10
)

// The limits of ongoing tasks and connection strings. All nodes must refuse the same, so a change needs a cluster version.
const (
	// OngoingMax bounds the ongoing tasks of a database, and ConnectionStringsMax its connection strings. Server-wide ones do not count.
	OngoingMax           = 256
	ConnectionStringsMax = 256
	// ServerWideReplicationsMax is low, because a snapshot has each once for each database.
	ServerWideReplicationsMax = 32
	// ongoingBytesMax bounds a definition with its secrets: room for scripts, and for the certificates of a hub's sinks.
	ongoingBytesMax = 1 << 20
	// allOngoingBytesMax bounds those of a database together: they are in the memory of each node, and in each snapshot.
	allOngoingBytesMax = 16 << 20
	connectionBytesMax = 64 << 10
	// OngoingHistoryMax bounds the definitions that are kept of a task, and historyBytesMax the earlier ones of them together.
	OngoingHistoryMax = 5
	historyBytesMax   = 128 << 10
)
