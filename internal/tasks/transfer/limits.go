package transfer

// Bounds.
const (
	// visitBytes is about how much text one visit of the database reads: long enough that visits cost nothing, short enough to be kept beside what is being sent.
	visitBytes = 1 << 20
	// visitItems is how many items one visit looks at, also those that filters leave out.
	visitItems = 10_000
	// batchBytes and batchCount bound what one transaction of an import writes. Larger ones are no faster, and others wait longer.
	batchBytes = 4 << 20
	batchCount = 4096
	// exchangesMax bounds the compare-exchange values that are written by one decision of the cluster.
	exchangesMax = 1024
	// exchangeAttemptsMax is how often they are tried again when somebody else has written one of them.
	exchangeAttemptsMax = 8
	// settleBytes and settleCount bound the attachments that wait to be written together.
	settleBytes = 4 << 20
	settleCount = 1024
	// contentsMax bounds the different attachments of one file: an import remembers about 200 bytes of each.
	contentsMax = 1 << 20
	// hiddenMax bounds the deleted documents with counters or time series left that a backup remembers for the next one; with more, that is a full one.
	hiddenMax = 1000
	// seenMax bounds the IDs that a backup remembers so as not to write the same again, which does no harm.
	seenMax = 1 << 16
	// idsSeenMax bounds the IDs of a plain file that an import remembers, in about 40 MiB, to tell of duplicates. Later ones that repeat count as replaced.
	idsSeenMax = 1 << 20
	// previewCount and previewBytesMax bound the documents that a dry run shows.
	previewCount    = 20
	previewBytesMax = 1 << 20
	// keySampleCount is in how many documents a field must be unique to be suggested as the ID, and keyCandidatesMax how many fields are tried.
	keySampleCount   = 10_000
	keyCandidatesMax = 4
	// ProblemsKept bounds the problems and notes of which a report keeps the text; further ones are counted.
	ProblemsKept = 1000
	// recordBytesMax bounds a part of the database record that is kept until the end of an import.
	recordBytesMax = 16 << 20
)
