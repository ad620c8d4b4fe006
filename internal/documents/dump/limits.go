package dump

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// Bounds.
const (
	// ItemBytesMax bounds the text of one item, and so the memory of a reader: what a document may be at most.
	ItemBytesMax = jsondoc.TextBytesMax
	// ChunkBytes is how much of an attachment one item carries: 256 KiB of base64, as much as the window's first size.
	ChunkBytes = 192 << 10
	// ColumnsMax bounds the columns of a CSV file. Above it, rows of mostly empty cells outgrow the documents.
	ColumnsMax = 4096
	// BadKept bounds the bad items of which a report keeps the errors; further ones are counted.
	BadKept = 1000
	// UnknownKept bounds the unknown members of which a report keeps the names; further ones are counted.
	UnknownKept = 100
	// OptionsBytesMax bounds the JSON of Options: scripts are in it.
	OptionsBytesMax = 4 << 20

	// nameBytesMax bounds the name of a dump's member: no name that means something comes near.
	nameBytesMax = 1024
	// windowBytes is the window's first size, and what it returns to after a huge item.
	windowBytes = 256 << 10
	// keptBytesMax is how large a buffer may be that is kept from item to item.
	keptBytesMax = 4 << 20
	// sniffBytes is how much of the text may be looked at to tell its form: a first document of average size fits.
	sniffBytes = 64 << 10
	// sampleBytesMax is how much may be looked at to see the end of the first document, and sampleCountMax how many documents tell a file's origin.
	sampleBytesMax = 2 << 20
	sampleCountMax = 100
	// watchedMax is how many documents of plain JSON are searched for signs of another database.
	watchedMax = 1000
	// skippedNamesMax bounds the members that a message lists when a path is not found.
	skippedNamesMax = 20
	// blobHeaderBytesMax bounds an item of RavenDB that raw bytes follow: it has two names and a hash.
	blobHeaderBytesMax = 16 << 10
	// lookAheadBytes of CSV decide its encoding and the types of its columns. The window that holds them is 4 MiB.
	lookAheadBytes = 3 << 20
	// layoutRows is how many rows of CSV decide its delimiter and its header line, and titleRowsMax how many of them may be above the header.
	layoutRows   = 64
	titleRowsMax = 20
	// samplesMax different cells of each column are reported, each cut to shownBytesMax.
	samplesMax    = 3
	shownBytesMax = 80
	// columnMessagesMax bounds the columns that get a warning or a note of their own.
	columnMessagesMax = 20
	// zstdWindowMax bounds the memory that a zstd file can ask of its reader: what the levels up to 19 use.
	zstdWindowMax = 8 << 20
	// writeBytes is how much a writer collects before it compresses.
	writeBytes = 64 << 10
	// blockBytes of text are compressed by themselves, and blocksMax of them at a time: more would take the processors from requests.
	blockBytes = 512 << 10
	blocksMax  = 4
)
