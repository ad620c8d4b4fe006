package inverted

const (
	// IDBytesMax limits the length of an ID. A document ID has at most 512 bytes, lowercasing can
	// make it 50% longer, and the ID of an extension item has a suffix.
	IDBytesMax = 512*3/2 + 64
	// FieldsMax limits the number of fields in an index, including dynamic ones. Field numbers have
	// two bytes.
	FieldsMax = 1<<16 - 1
	// FieldNameBytesMax limits the length of a field name.
	FieldNameBytesMax = 512
	// RowsMax limits the number of rows in an index. Row numbers have four bytes.
	RowsMax = 1<<32 - 1
	// BatchBytesMax limits the data that a Writer buffers. Put fails above this limit, so callers
	// should flush long before.
	BatchBytesMax = 1 << 30
	// leafReserveBytes is the space that a bulk build and a backfill leave in each leaf: a tenth of
	// it, as in PostgreSQL. The index can then grow by about that share before its leaves split.
	leafReserveBytes = 800
	// retainedBytesMax limits the memory that a Writer retains from one batch to the next.
	retainedBytesMax = 32 << 20
	// arenaBytesMax limits the buffered data plus the old terms that it replaces. Arena offsets
	// have 32 bits, and so does int on some platforms.
	arenaBytesMax = 1<<31 - 1 - 64<<20
	// These estimate the memory of a Flush for each changed row, occurrence of a term, distinct term,
	// and key of a compound.
	rowChangeBytes      = 96
	termChangeBytes     = 32
	distinctTermBytes   = 64
	compoundChangeBytes = 128
	// stepSamples is about the number of terms from which a Transition estimates the end of a step.
	stepSamples = 64

	// TermsMax is the default limit on the terms that one search scans. It corresponds to about
	// five seconds.
	TermsMax = 100_000_000
	// PatternBytesMax limits the length of a regular expression. Matching takes time proportional
	// to the length of the pattern times the length of the text.
	PatternBytesMax = 1000

	// totalCacheSlots is the number of per-term row counts in a TotalCache, which take 256 KiB plus
	// their terms. The cache is used only for an index with at least totalCacheRowsMin rows; in a
	// smaller index, counting costs less than a tree lookup.
	totalCacheSlots   = 16_384
	totalCacheRowsMin = 16 * blockRows

	// compoundsMax limits the compounds of an index, because every write pays for each of them.
	compoundsMax = 16
	// compoundFieldsMax limits the fields of a compound, so that its keys fit in a B+tree.
	compoundFieldsMax = 5
	// compoundKeysMax limits the keys that one row has in a compound.
	compoundKeysMax = 256
	// compoundRangesMax limits the key ranges that a search merges. compoundListMax does so for a
	// search without a range condition in an index of less than longListRowsMin rows, whose posting
	// lists are cheap to read.
	compoundRangesMax = 1024
	compoundListMax   = 32
	longListRowsMin   = 1 << 20
	// unionOperandsMax limits the compounds that a search merges, so that one query cannot take most
	// compounds of an index.
	unionOperandsMax = 4
	// summandsMax does the same for the conjunctions that a search counts.
	summandsMax = 4
	// conditionsMax limits the parts of a query that a search tests on single rows. A list of values is one part.
	conditionsMax = 64
	// probedTermsMax limits the posting lists in which one condition looks for a row.
	probedTermsMax = 8
	// complementShareMin is the share of the rows that != must exclude to be treated as a list of the other values.
	complementShareMin = 1.0 / 16
	// compoundRowsMin is the size of the smallest index in which a compound pays off.
	compoundRowsMin = 10_000
	// candidateRecordsMax limits the records that a walk reads and rejects, because
	// encrypted storage keeps their pages in memory.
	candidateRecordsMax = 2048
	// groupRowsMax limits the rows with the same sort key that are collected from a compound. If the
	// caller takes at most shortPageHitsMax hits, shortPageGroupRowsMax applies instead.
	groupRowsMax          = 1024
	shortPageGroupRowsMax = 128
	shortPageHitsMax      = 1024
	// A compound is created only after demandSearchesMin searches, each of which would have saved
	// demandCostMin scanned terms. demandsMax limits the missing compounds that a Tuner tracks.
	demandSearchesMin = 16
	demandCostMin     = 250
	demandsMax        = 256

	// columnsMax limits the columns of an index, because every write pays for each of them.
	columnsMax = 16
	// columnRebuildDivisor gives the share of the rows that may change before a column gets new
	// bounds. Growing values, such as dates, all arrive in its last bucket.
	columnRebuildDivisor = 16
	// columnStepKeys is the number of keys after which the build of a column releases its pages.
	columnStepKeys = 4096

	// termBytesMax is the length of the longest term that is stored whole in keys. Longer terms are
	// truncated, and compared by reading the records of their rows.
	termBytesMax = 256
)
