package values

const (
	// CompareExchangeKeyBytesMax bounds the key of a compare-exchange value. Clients know this bound.
	CompareExchangeKeyBytesMax = 512
	// CompareExchangeBytesMax bounds a compare-exchange value: each travels through the log, and holds up what comes after it.
	CompareExchangeBytesMax = 16 << 20
	// takesMax bounds the identities that one command may take numbers from.
	takesMax = 10_000
	// identityBytesMax bounds the name of an identity, as it bounds the ids made with it.
	identityBytesMax = 512
	// valueRequestsMax is how many requests about values are remembered, on disk at some 200 bytes each. There are more of them
	// than decisions about databases: a busy lock may take hundreds in the seconds in which a client repeats a request.
	valueRequestsMax = 16_384
	// SealedNamesMax bounds the names of an encrypted database that are in memory to be put in order, twice.
	SealedNamesMax = 16_384
	// expireMax bounds what one ExpireCompareExchange removes, and so how long other decisions wait for it.
	expireMax = 1024
	// TransactionWritesMax bounds the documents and values of one cluster-wide transaction; docstore counts documents of one up to it.
	TransactionWritesMax = 1 << 16
	// transactionsClearMax bounds the rows that one ConfirmTransactions removes.
	transactionsClearMax = 4096
	// guardProposalsMax bounds the concurrent proposals of RestoreGuards, which other commands queue behind.
	guardProposalsMax = 128
	// recordedBytesMax bounds the memory of a Recorder while its backup target is unreachable.
	recordedBytesMax = 64 << 20
	// clearMax bounds likewise what is removed at once of a database that is gone.
	clearMax = 1024
	// pieceBytes is about how much of the rows goes to another node at once: each piece is a transaction there.
	pieceBytes = 1 << 20
)
