package archive

import "github.com/rookerydb/rookery/internal/storage/page"

// Bounds of what is written, and of what a reader accepts.
const (
	// PageBytes is the length of a page.
	PageBytes = page.SizeBytes
	// FrameBytes is how much is compressed and encrypted at once, and so the least that is fetched for one page.
	FrameBytes = 64 << 10
	// PartPages is the number of pages with which a part is full: about 32 MiB, one request to a target.
	PartPages = 4064
	// LogBytes is how many bytes of records make a log file full.
	LogBytes = 16 << 20
	// FileBytesMax bounds a part, a log file or a file of cluster data, packed or not, since each is held in memory. It leaves room for
	// the longest run of pages and the largest transaction.
	FileBytesMax = 1 << 30
	// ManifestBytesMax is enough for the parts of more than 4 TB, with long names.
	ManifestBytesMax = 128 << 20
	// FilesMax is how many files a listing may have: a log file every 5 seconds for 10 months.
	FilesMax = 5_000_000

	partPagesMax     = FileBytesMax / PageBytes * 3 / 4
	framePages       = FrameBytes / PageBytes
	pageNoMax        = 1 << 48 // so that offsets in a data file cannot overflow
	nameBytesMax     = 255     // of one element of a path, on most file systems
	databaseBytesMax = 64      // of a database's name within that of a folder
	listFetchers     = 8       // manifests that are fetched at once
	probesMax        = 8       // files of one backup that are confirmed missing before the listing is believed
)
