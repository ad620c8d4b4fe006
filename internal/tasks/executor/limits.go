package executor

import "time"

const (
	// WaitDefault is how long a query waits for an index when nobody says.
	WaitDefault = 15 * time.Second
	// WaitMax is the longest wait that may be asked for.
	WaitMax = 24 * time.Hour
	// decisionMax is how long a query waits for the cluster to decide on the index that it needs: longer than an election takes.
	decisionMax = 3 * time.Second
	// proofMax is how long a query looks for a document with a field before it has the field indexed anyway: some ten million documents.
	proofMax = 5 * time.Second
	// changeBatch is how many documents a change by query writes in one transaction, and changeBatchBytes how many bytes of them, but for the last: enough to
	// share its costs, few enough that others get their turn, and that they fit into memory. changeWriters of these are on their way at a time: one that is made
	// durable, one in the writer, one that waits for it, and one whose scripts run.
	changeBatch      = 256
	changeBatchBytes = 2 << 20
	changeWriters    = 4
	// foundBytesMax bounds the ids and sizes of what a change by query has found: 128 MiB, some five million of them.
	foundBytesMax = 128 << 20
	// foundBytesTogether bounds the same of all that run at a time: a thousand may.
	foundBytesTogether = 256 << 20
	// identityAttemptsMax is how often the next number of an identity is tried when a document has the id that it makes. Each
	// takes a decision of the cluster; a longer row of such documents wants the identity seeded.
	identityAttemptsMax = 16
)
