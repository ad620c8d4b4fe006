package archive

import "github.com/rookerydb/rookery/internal/storage/page"

// Limits on what is written and on what a reader accepts.
const (
	// PageBytes is the length of a page.
	PageBytes = page.SizeBytes
	// FrameBytes is the unit of compression and encryption, and therefore the smallest amount that
	// is fetched to read one page.
	FrameBytes = 64 << 10
	// PartPages is the number of pages in a full part: about 32 MiB, which is one request to a
	// target.
	PartPages = 4064
	// LogBytes is the size of the records in a full log file.
	LogBytes = 16 << 20
	// FileBytesMax limits the size of a part, a log file or a file of cluster data, packed or
	// unpacked, since each is held in memory. It is large enough for the longest run of consecutive
	// pages and the largest transaction.
	FileBytesMax = 1 << 30
	// ManifestBytesMax is enough to list the parts of more than 4 TB, even with long names.
	ManifestBytesMax = 128 << 20
	// FilesMax limits the number of files in a listing. It allows a log file every 5 seconds for 10
	// months.
	FilesMax = 5_000_000

	partPagesMax         = FileBytesMax / PageBytes * 3 / 4
	framePages           = FrameBytes / PageBytes
	pageNoMax            = 1 << 48 // so that offsets in a data file cannot overflow
	nameBytesMax         = 255     // limit of most file systems for one path element
	databaseNameBytesMax = 64      // length of a database name within a folder name
	listFetchers         = 8       // manifests that are fetched concurrently
	// missing files of one backup that are checked by name before the listing is trusted
	probesMax = 8
)
