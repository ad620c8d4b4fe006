package storage

import (
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/storage/doublewrite"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// Limits of an environment. Limits that depend on the machine are in Options.
const (
	// reservedBytesMin is the smallest value for which a transaction reserves memory, and the step in
	// which pages are counted.
	reservedBytesMin = 256 << 10

	// NameBytesMax is the maximum length of the name of a tree, fixed-size tree or section set.
	NameBytesMax = 512
	// dataWriteBytesMax limits a single write to the data file. Merging adjacent pages saves system
	// calls, but gains nothing above this size.
	dataWriteBytesMax = 1 << 20
	// flushGrowthDivisor sets the deadline of a paced flush: it must finish before new changes
	// reach the flush threshold divided by this number. Pacing costs that much extra memory.
	flushGrowthDivisor = 4
	// flushPauseMax limits the total time for which a paced flush pauses, in steps of
	// flushPauseStep. It is far below Options.OldReaderAfter, as the flush counts as a reader.
	flushPauseMax  = 5 * time.Second
	flushPauseStep = 4 * time.Millisecond
	// An environment is suspended after Options.SyncEvery/suspendDivisor without commits, which is
	// 10 s by default. Each suspension costs a sync, so occasional commits cause at most this many
	// times as many syncs as constant commits.
	suspendDivisor = 3
	// growPagesMin is the size of a new data file in pages: 256 KiB, so that small environments
	// stay small.
	growPagesMin = 32
	// The data file doubles up to doublingPagesMax, because each step needs a new mapping. It then grows by at
	// least that much, or by its size divided by growDivisor, but by at most growPagesMax.
	doublingPagesMax = 8 << 20 / pageBytes
	growDivisor      = 8
	growPagesMax     = 1 << 30 / pageBytes
	// Deleting data can need new pages, such as for tombstones. The space reserved for that is the
	// data file size divided by deleteReserveDivisor, but at least deleteReservePagesMin (256 KiB).
	// Options.DeleteReserveBytesMax caps the result.
	deleteReserveDivisor  = 8
	deleteReservePagesMin = 32
	// poolBytesMax is the default of Options.PoolBytesMax.
	poolBytesMax = 64 << 20
	// Env.SetExtraFlushBytes lets a series of deferred commits grow by its argument divided by
	// extraDeferredDivisor. A larger series would hold up the writer for too long while its record
	// is written. The end of a series releases as many buffers as the next one needs, so the pool
	// grows by the same amount.
	extraDeferredDivisor = 8
	extraPoolDivisor     = extraDeferredDivisor
	// framesKeptMax is the largest capacity, in entries, that a frameCache keeps for the next
	// transaction.
	framesKeptMax = 1 << 12
	// lowSpaceBatchBytesMax limits a batch of encrypted pages on a full disk, so that their images
	// fit into an image file's preallocated space.
	lowSpaceBatchBytesMax = doublewrite.FileBytesMin / 2
	// A transaction keeps freedBytesKept of the pages that it has written and freed again, for the pool.
	freedBytesKept = 4 << 20
	// trustPerPage is over a hundred times what verifying a page takes; see page_states.go.
	trustPerPage = 100 * time.Microsecond
	// largeFrameBytes is the size from which an overflow run does not count against TxPageBytesMax. A
	// transaction may hold such runs, and weak frames, for largeRowsMax of the largest rows: a document
	// and a revision.
	largeFrameBytes = 1 << 20
	largeRowsMax    = 2
	// largeFrameWaitMax limits a reader's wait for the memory of such a run.
	largeFrameWaitMax = time.Minute
	// txPageBytesMax is the default of Options.TxPageBytesMax: 256 MiB, or 64 MiB on 32-bit
	// platforms.
	txPageBytesMax = 256 << 20 >> (2 * (64 - strconv.IntSize) / 32)
	// defaultRenewSnapshotBytes is the default of Options.RenewSnapshotBytes: 32 MiB, or 16 MiB on
	// 32-bit platforms.
	defaultRenewSnapshotBytes = 32 << 20 >> ((64 - strconv.IntSize) / 32)
	// replayBytesMax limits the pages that recovery holds in memory before it writes them to the
	// data file.
	replayBytesMax = 256 << 20
	// One transaction of Copy writes about MaxUnflushedBytes/copyBatchDivisor, which is 4 MiB by
	// default. Commits are then cheap, and the copy can be stopped between them.
	copyBatchDivisor = 256
	// A transaction of Copy ends when it, or the read transaction on the source, has pinned
	// TxPageBytesMax/copyPinnedDivisor bytes.
	copyPinnedDivisor = 4
	// A scan releases its pages once it has pinned TxPageBytesMax/scanPinnedDivisor bytes. Its last
	// pages stay pinned, so the divisor must leave room for the several scans of one request.
	scanPinnedDivisor = 16
	// Copy flushes and syncs after every MaxUnflushedBytes/copySyncDivisor bytes, which is 64 MiB
	// by default.
	copySyncDivisor = 16
	// smallTxPages is the approximate number of pages changed by a transaction that stores one
	// document.
	smallTxPages = 8
	// handlesKeptMax limits the structures that stay open between write transactions, because they
	// are searched linearly.
	handlesKeptMax = 32
	// exportWindowBytes is the size of an Export's reads, large enough to get a disk's full speed
	// without read-ahead.
	exportWindowBytes = 1 << 20
	// exportStartsMax limits the export start points that an environment remembers; see
	// Env.DescendsFrom.
	exportStartsMax = 1024
	// A LogHold may retain at most 1/heldSpaceDivisor of the available disk space, because other
	// environments on the same disk cannot revoke the hold when they run out of space.
	heldSpaceDivisor = 4
	// problemsMax limits the number of problems that Check yields.
	problemsMax = 1000
)

// journalBytesUnit is the granularity of journal file sizes.
const journalBytesUnit = journal.BlockBytes

const (
	// A sync saves the versions of pages if they take at most versionsFreeBytes, plus 1/versionsShare of what
	// was flushed since they were last saved.
	versionsFreeBytes = 1 << 20
	versionsShare     = 16

	// A sparse data file is allocated and discarded in extents. It keeps space for keptExtents free ones.
	extentBytes = 1 << 20
	extentPages = extentBytes / pageBytes
	keptExtents = 16
	// discardedExtentsMax bounds how long Env.ReleaseFreeSpace delays commits.
	discardedExtentsMax = 128
)
