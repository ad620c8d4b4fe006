package dump

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// Limits and buffer sizes.
const (
	// ItemBytesMax limits the text of one item, and therefore a reader's memory. It equals the
	// maximum size of a document.
	ItemBytesMax = jsondoc.TextBytesMax
	// ChunkBytes is the amount of attachment content in one item. It encodes to 256 KiB of base64,
	// the initial size of the window.
	ChunkBytes = 192 << 10
	// ColumnsMax limits the columns of a CSV file. With more, rows of mostly empty cells become
	// larger than the documents.
	ColumnsMax = 4096
	// ReportedBadItemsMax limits the errors of bad items that a report keeps. Further ones are only
	// counted.
	ReportedBadItemsMax = 1000
	// ReportedUnknownMembersMax limits the names of a dump's unknown members that a report keeps.
	// Further ones are only counted. It also limits Options.Unknown.
	ReportedUnknownMembersMax = 100
	// OptionsBytesMax limits the JSON text of Options, which may contain scripts.
	OptionsBytesMax = 4 << 20

	// nameBytesMax limits the name of a member of a dump, or of an object that a pathDecoder
	// enters. Meaningful names are far shorter.
	nameBytesMax = 1024
	// windowBytes is the initial size of the window, to which it shrinks again after a huge item.
	windowBytes = 256 << 10
	// reusedBufferBytesMax is the size of the largest buffer that is reused from item to item.
	reusedBufferBytesMax = 4 << 20
	// sniffBytes is how much text is inspected to detect the format. A first document of average
	// size fits.
	sniffBytes = 64 << 10
	// headBytesMax limits how far a reader looks ahead for the end of the first JSON document.
	// originSampleDocsMax limits the documents from which the origin is detected.
	headBytesMax        = 2 << 20
	originSampleDocsMax = 100
	// inspectedDocsMax is how many plain JSON documents are inspected for signs of another
	// database. It does not apply if the first document has the property _id, which suggests
	// MongoDB.
	inspectedDocsMax = 1000
	// skippedNamesMax limits the members that an error message lists when a path is not found.
	skippedNamesMax = 20
	// blobHeaderBytesMax limits a RavenDB item that is followed by raw bytes. Such an item holds
	// two names and a hash.
	blobHeaderBytesMax = 16 << 10
	// bsonBytesMax and bsonDepthMax limit a BSON document as MongoDB does internally.
	bsonBytesMax = 16<<20 + 16<<10
	bsonDepthMax = 200
	// bsonCopies estimates the memory for converting a BSON document, as a multiple of its size.
	bsonCopies = 10
	// archiveCollectionsMax limits the collections of a mongodump archive, whose names are kept.
	archiveCollectionsMax = 50_000
	// couchWinnersMax limits the CouchDB documents whose revision a reader remembers. They take
	// about 80 MiB.
	couchWinnersMax = 1 << 20
	// couchLineBytesMax limits how far a reader looks ahead for the marker that ends an interrupted
	// line of couchbackup. A longer line is streamed, and is an error if it was interrupted.
	couchLineBytesMax = 16 << 20
	// csvSampleBytes is the size of the sample from which a CSV file's encoding and column types
	// are detected. The window that holds the sample grows to 4 MiB.
	csvSampleBytes = 3 << 20
	// layoutRows is the number of rows from which a CSV file's delimiter and header line are
	// detected. At most titleRowsMax of them may precede the header.
	layoutRows   = 64
	titleRowsMax = 20
	// exampleCellsMax is the number of distinct cells that are reported as examples for each
	// column. Each is shortened to shownBytesMax.
	exampleCellsMax = 3
	shownBytesMax   = 80
	// columnMessagesMax limits the columns that get their own warning or note.
	columnMessagesMax = 20
	// zstdWindowMax limits the memory that a zstd file can demand of its reader. It suffices for
	// compression levels up to 19.
	zstdWindowMax = 8 << 20
	// writeBufferBytes is how much text a writer buffers before it passes the text to the
	// compressor.
	writeBufferBytes = 64 << 10
	// Text is compressed in independent blocks of blockBytes, at most blocksMax at a time.
	// Compressing more blocks at once would take CPU time away from requests.
	blockBytes = 512 << 10
	blocksMax  = 4
)

const (
	// tableSampleCells is the number of cells that decide whether a table is the main content of its sheet.
	tableSampleCells = 20_000
	// titleCellsMax is the number of cells above a table that are skipped without a warning.
	titleCellsMax = 8
)
