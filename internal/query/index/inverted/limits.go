package inverted

const (
	// IDBytesMax bounds ids: those of documents have 512 bytes at most, half as many again in lower case, and some behind them name a part.
	IDBytesMax = 512*3/2 + 64
	// FieldsMax bounds the names that fields of one index can have, those that maps make up among them: their numbers have two bytes.
	FieldsMax = 1<<16 - 1
	// FieldNameBytesMax bounds the name of a field.
	FieldNameBytesMax = 512
	// RowsMax bounds the rows of an index: their numbers have four bytes.
	RowsMax = 1<<32 - 1
	// BatchBytesMax bounds what a Writer gathers. Above it Put refuses; flush long before.
	BatchBytesMax = 1 << 30
	// keptBytesMax bounds the memory that a Writer keeps from one batch to the next.
	keptBytesMax = 32 << 20
	// arenaBytesMax bounds that and the terms that it replaces: offsets have 32 bits, and int may have no more.
	arenaBytesMax = 1<<31 - 1 - 64<<20

	// TermsMax bounds the terms that one search looks at, when its Request does not: 100 million, some five seconds.
	TermsMax = 100_000_000
	// PatternBytesMax bounds a regular expression. Matching takes time in proportion to the pattern times the text.
	PatternBytesMax = 1000

	// totalSlots is how many totals an index with totalRowsMin rows or more remembers: 64 KiB, and the terms. In a smaller one counting costs less than a lookup in a tree.
	totalSlots   = 4096
	totalRowsMin = 16 * blockRows

	// termBytesMax is the longest term that stands in keys as a whole. Longer ones are cut, and compared in the rows that have them.
	termBytesMax = 256
)
