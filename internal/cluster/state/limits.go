package state

import "time"

const (
	// nameRunesMax limits the length of a database name. Clients and other tools depend on this
	// limit.
	nameRunesMax = 128
	// requestsMax is how many request IDs are remembered. A client retries within seconds, so more
	// would only make snapshots larger, by about 100 bytes each.
	requestsMax = 1024
	// namesMax limits the databases that one command may name.
	namesMax = 10_000
	// tagBytesMax limits the length of a node tag. The official RavenDB clients support at most
	// four letters for a tag in a change vector.
	tagBytesMax = 4
	// urlBytesMax limits the length of a node's URL, and of its address.
	urlBytesMax = 2048
	// indexHistoryMax is how many definitions of an index are kept in its database's record.
	// Clients depend on this limit.
	indexHistoryMax = 10
	// decisionsMax is how many decisions of the observer are kept. They take about 50 KB in each
	// snapshot.
	decisionsMax = 256
	// RegroupChangesMax limits the changes in one Regroup, so that one entry cannot push all
	// earlier decisions out of the history.
	RegroupChangesMax = 64
	// removedNodesMax is how many removed nodes are remembered, so that they can be notified of
	// their removal.
	removedNodesMax = 64
)

// The limits of subscriptions. All nodes must reject the same commands, so changing a limit needs a
// new cluster version.
const (
	// SubscriptionsMax limits the subscriptions of a database, because each save of progress copies
	// Database.Tasks, which has one pointer per subscription.
	SubscriptionsMax = 4096
	// subscriptionNameBytesMax limits the name of a subscription. The name and the kind of its task
	// together stay below taskNameBytesMax.
	subscriptionNameBytesMax = 256
	// subscriptionQueryBytesMax limits the query of one subscription, and allQueriesBytesMax the
	// queries of all subscriptions of a database together, because these queries are in every
	// node's memory and in every snapshot.
	subscriptionQueryBytesMax = 64 << 10
	allQueriesBytesMax        = 16 << 20
	// orderByBytesMax limits the length of SubscriptionOptions.OrderBy.
	orderByBytesMax = 512

	// The bounds and defaults of the SubscriptionOptions and Webhook fields with similar names.
	// retryAfterMaxDefault is the default of RetryAfterMax, while retryAfterMax is the upper bound
	// of both RetryAfter and RetryAfterMax.
	visibilityTimeoutMin = 100 * time.Millisecond
	visibilityTimeoutMax = 12 * time.Hour
	retriesMax           = 1000
	retryAfterDefault    = time.Second
	retryAfterMaxDefault = 15 * time.Minute
	retryAfterMax        = 7 * 24 * time.Hour
	webhookDocsMax       = 4096
	webhookTimeoutMax    = 10 * time.Minute
)

// The limits of backup schedules. All nodes must reject the same commands, so changing a limit
// needs a new cluster version.
const (
	// BackupsMax limits the schedules of a database and, separately, the server-wide schedules.
	BackupsMax = 32
	// definedNameBytesMax limits the name of a backup schedule, an ongoing task or a connection
	// string.
	definedNameBytesMax = 256
	// backupBytesMax limits a definition together with its secrets, and leaves room for a private
	// key. It is low because a snapshot contains a server-wide definition once per database.
	backupBytesMax = 64 << 10
)

// The limits of ongoing tasks and connection strings. All nodes must reject the same commands, so
// changing a limit needs a new cluster version.
const (
	// OngoingTasksMax limits the ongoing tasks of a database, and ConnectionStringsMax its
	// connection strings. Server-wide ones do not count.
	OngoingTasksMax      = 256
	ConnectionStringsMax = 256
	// ServerWideReplicationsMax is low because a snapshot contains each one once per database.
	ServerWideReplicationsMax = 32
	// ongoingBytesMax limits a definition together with its secrets. It leaves room for scripts,
	// and for the certificates of a hub's sinks.
	ongoingBytesMax = 1 << 20
	// allOngoingBytesMax limits the total size of a database's definitions, which are in every
	// node's memory and in every snapshot.
	allOngoingBytesMax = 16 << 20
	// connectionBytesMax limits the definition of a connection string together with its secrets.
	connectionBytesMax = 64 << 10
	// OngoingHistoryMax limits how many definitions of a task are kept, and historyBytesMax limits
	// the total size of the earlier definitions.
	OngoingHistoryMax = 5
	historyBytesMax   = 128 << 10
)

// Limits of unique constraints. Each constraint adds a few lookups to every write of its database,
// and its definition is stored in the State and quoted in errors.
const (
	uniqueConstraintsMax = 64
	uniqueFieldsMax      = 8
	uniqueTextBytesMax   = 512 // of a name, a collection or a field
)

// recordUpdateAttemptsMax limits RetryOnRecordConflict. Each conflict means that another change has
// succeeded, so this many concurrent changes of one record all succeed.
const recordUpdateAttemptsMax = 256

// uniqueWhereBytesMax limits the condition of a unique constraint, which every write of its collection tests.
const uniqueWhereBytesMax = 2048
