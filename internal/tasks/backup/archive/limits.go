package archive

import "github.com/rookerydb/rookery/internal/storage/page"

// Limits on what is written and on what a reader accepts.
const (
	// PageBytes is the length of a page.
	PageBytes = page.SizeBytes
	// FrameBytes is the unit of compression and encryption, and therefore the smallest amount that
	// is fetched to read one page.
	FrameBytes = 64 << 10
	// PartPages is the nominal number of pages in a large part: about 32 MiB, which a target can
	// take in one request. Readers size their buffers by it. The writer decides when to finish a
	// part, and package backup writes smaller ones.
	PartPages = 4064
	// LogBytes is the uncompressed size of a log file at which LogWriter.Full returns true. A
	// writer may finish a file earlier, as package backup does.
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

	// partPagesMax limits the pages in a part. It leaves a quarter of FileBytesMax for the overhead
	// of packing.
	partPagesMax         = FileBytesMax / PageBytes * 3 / 4
	framePages           = FrameBytes / PageBytes
	pageNoMax            = 1 << 48 // so that offsets in a data file cannot overflow
	nameBytesMax         = 255     // limit of most file systems for one path element
	databaseNameBytesMax = 64      // limit for the database name, and for the node tag, within a folder name
	listFetchers         = 8       // number of manifests and timeline files that List fetches concurrently
	// If the listing lacks a file of a backup, List opens that file by name, in case the listing is
	// stale. Once the backup has probesMax faults, List trusts the listing for its remaining files.
	probesMax = 8
)
