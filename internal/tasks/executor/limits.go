package executor

import "time"

const (
	// WaitDefault is how long a query waits for an index if the request gives no timeout.
	WaitDefault = 15 * time.Second
	// WaitMax is the longest wait for an index. A request that specifies more waits this long.
	WaitMax = 24 * time.Hour
	// buildWaitMax is how long after the start of its first build queries wait for an auto-index, before
	// they scan instead. Below scanDocumentsMin documents, a build is so short that they wait for its
	// end, up to WaitDefault.
	buildWaitMax     = time.Second
	scanDocumentsMin = 10_000
	// From largeDocumentsMin documents, queries scan at once, and a new auto-index starts on probation.
	largeDocumentsMin = 50_000
	// A parseCache keeps up to parsedQueriesMax texts of up to parsedQueryBytesMax. Their trees typically
	// take 1 KiB each, and at most about 50.
	parsedQueriesMax    = 256
	parsedQueryBytesMax = 512
	// indexProposalTimeout is how long a query waits for the cluster to commit the auto-index that
	// it needs. It is longer than an election takes.
	indexProposalTimeout = 3 * time.Second
	// absenceProofTimeout is how long a query searches for a document with a field before it
	// indexes the field anyway. It is enough for about ten million documents.
	absenceProofTimeout = 5 * time.Second
	// bulkBatchSize is the number of documents that a BulkOperation writes in one transaction.
	// changeBatchBytes limits their size, which the last document may exceed. A batch is large
	// enough to amortize the cost of the transaction, and small enough to fit in memory and let
	// other writes run.
	//
	// bulkWorkers is the number of goroutines that write the batches of a BulkOperation, and so the
	// number of batches in flight: one being synced, one in the database's write transaction, one
	// waiting for that transaction, and one running its scripts.
	bulkBatchSize    = 256
	changeBatchBytes = 2 << 20
	bulkWorkers      = 4
	// bulkOutputBytesMax limits what the patches of one such transaction write, unless it has only one
	// patch. A batch is split only if its documents grow to several times their size.
	bulkOutputBytesMax = 4 * changeBatchBytes
	// bulkResultBytes is the memory of a BulkResult that the caller keeps, apart from its ID.
	bulkResultBytes = 160
	// memoryRetryDelay is how long a BulkOperation pauses after it was refused memory.
	memoryRetryDelay = 50 * time.Millisecond

	// The plan of a request is not accounted for if the size of its text, times that of its parameters, is
	// at most smallRequestProduct. The product counts because a text can use a parameter many times.
	smallRequestProduct = 64 << 10
	// setupCopies is the memory of the facets from a setup document, as a multiple of its size.
	setupCopies = 16

	// identityAttemptsMax limits how many identity values are tried when the generated IDs already
	// exist. Each attempt costs a Raft command. If more consecutive IDs than this are taken, the
	// user should raise the identity's value past them (values.SeedIdentity).
	identityAttemptsMax = 16
)
