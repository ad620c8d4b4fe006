package section

import "github.com/rookerydb/rookery/internal/storage/page"

const (
	// CellBytesMax is the size of the largest row that is stored in a data page; two such rows fill
	// a page. Larger rows get their own overflow run.
	CellBytesMax = (page.SizeBytes-slotsOff)/2 - slotBytes // 4058

	// RowBytesMax is the size of the largest row. A larger one would not fit in any run of pages.
	RowBytesMax = page.OverflowBytesMax

	// SectionPagesMin is the number of pages in the first section, including its header. A small
	// set of rows thus takes at most 64 KiB of the file.
	SectionPagesMin = 8

	// SectionPagesMax is the number of pages in the seventh and later sections, including the
	// header. 4 MiB is large enough for efficient sequential reads. A larger section would need
	// more than the 511 bytes that the header has for per-page free-space levels.
	SectionPagesMax = 512

	// slotsMax is the maximum number of slots in a page. Slot numbers have 10 bits, and the highest
	// is unused.
	slotsMax = 1<<slotBits - 1
)

// gapBytesMax is the most room that a compaction leaves for a row to grow in place.
const gapBytesMax = 32
