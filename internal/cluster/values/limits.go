package values

import "time"

const (
	// CompareExchangeKeyBytesMax limits the key of a compare-exchange value. Clients depend on this
	// limit.
	CompareExchangeKeyBytesMax = 512
	// CompareExchangeBytesMax limits the size of a compare-exchange value. Each value goes through
	// the log, and delays the entries after it.
	CompareExchangeBytesMax = 16 << 20
	// identityRequestsMax limits the identities from which one command may allocate numbers.
	identityRequestsMax = 10_000
	// identityBytesMax limits the name of an identity. It equals the limit of the document IDs that
	// are generated from it.
	identityBytesMax = 512
	// valueRequestsMax is how many outcomes of recent commands are stored by request ID, so that a
	// retry returns the first outcome instead of applying the command again. Each takes about 200
	// bytes on disk. The limit is higher than for the commands of package state, because clients
	// that contend for a compare-exchange value, as for a lock, can send hundreds of requests in
	// the seconds between one client's request and its retry.
	valueRequestsMax = 16_384
	// SealedNamesMax is how many keys or identity names one pass of View.sortedNames returns, when
	// it lists them for an encrypted database. A pass holds up to twice that many in memory.
	SealedNamesMax = 16_384
	// expireMax limits the values that one ExpireCompareExchange deletes, and so how long it delays
	// other commands.
	expireMax = 1024
	// TransactionWritesMax limits the documents and values of one cluster-wide transaction. It must
	// not exceed docstore.ClusterTxWritesMax, which is the number of positions within a transaction
	// that a change vector can encode.
	TransactionWritesMax = 1 << 16
	// transactionsPurgeMax limits the stored transactions that one ConfirmTransactions deletes.
	transactionsPurgeMax = 4096
	// writeSetsPurgeMax replaces it in a strict database, which can have a row for every write.
	writeSetsPurgeMax = 32_768
	// writeSetRetention is how long a write set waits for the replicas beyond a majority. It covers a
	// restart, and exceeds the time in which replication brings a filled replica up to date.
	writeSetRetention = 30 * time.Second
	// backlogPartBytes is the precision of a Backlog.
	backlogPartBytes = 1 << 20
	// guardProposalsMax bounds the concurrent proposals of RestoreGuards, which other commands
	// queue behind.
	guardProposalsMax = 128
	// recordedBytesMax bounds the memory of a Recorder while its backup target is unreachable.
	recordedBytesMax = 64 << 20
	// purgeMax limits the rows of a deleted database that one PurgeStep deletes, and so how long it
	// delays other commands.
	purgeMax = 1024
	// chunkBytes is the approximate size of a snapshot chunk. The receiver writes each chunk in one
	// storage transaction.
	chunkBytes = 1 << 20
)
