package database

import (
	"time"

	"github.com/rookerydb/rookery/internal/database/writeset"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// Limits on the scripts of one command. Options.ScriptLimits limits each single script.
const (
	// scriptsTimeMax limits the total time for running the scripts in advance, on a snapshot,
	// before the command is queued. No legitimate batch takes this long.
	scriptsTimeMax = 30 * time.Second
	// writerScriptsTimeMax limits the total time for running scripts inside the write transaction,
	// which blocks all other writes. It is enough for a thousand typical patches.
	writerScriptsTimeMax = 50 * time.Millisecond
	// how often doPlanned runs a command's scripts in advance before it returns a *SlowPatchError
	planAttemptsMax = 4
)

// Limits of the write queue, which bound the memory and the latency of a batch. A write that would
// exceed queueCountMax fails with an error of kind fault.Unavailable.
const (
	queueCountMax = 65536    // queued commands; more means that the disk is far behind the callers
	batchCountMax = 8192     // commands in one transaction; a larger batch only adds latency
	batchBytesMax = 16 << 20 // the default for Options.BatchBytesMax, which keeps journal records small
	// queued commands at which DB.Congested reports true, however small they are
	congestedCount = 1024
	// the approximate memory of one command of a Batch and its result, without the document
	commandOverheadBytes = 1 << 10
	// commands that a batch takes from the queue at once; it then decides again whether to take
	// more
	takeCountMax = 16
	// largeBatchCount is how many commands justify a journal write of their own, unless more
	// commands remain queued than the batch has; see batch.isLargeEnough.
	largeBatchCount = 32
	largeBatchBytes = 1 << 20 // bytes of documents that justify a journal write of their own
	// mergeBytesMax is the size at which a batch takes no more commands, because a larger batch
	// would save nothing, add latency, and outgrow the pooled buffers. The last command that a
	// batch takes may bring it above this size, but not above Options.BatchBytesMax, unless that is
	// its only command.
	mergeBytesMax = 4 << 20
	// writeSetBytesMax limits the effects of one batch in a strict database. They form one entry of
	// the cluster's log, which every node holds in memory several times.
	writeSetBytesMax = 32 << 20
	// transactionBytesMax replaces it for a cluster-wide transaction, which may be as large as in an
	// available database. The limit of a Raft command is normally lower.
	transactionBytesMax = 512 << 20
	rollbackCountMax    = 8 // rollbacks in one batch before its commands run one by one

	// reservedBytesMax is the disk space reserved for deletes, which must store tombstones before
	// anything is freed. The tombstones of a large database may allocate 4 MiB of pages at once
	// (section.SectionPagesMax). The rest is for the pages that point to them.
	reservedBytesMax = 4<<20 + 512<<10

	// These replace MaxUnflushedBytes and JournalBytesMax when Compact retries on a full disk. The
	// copy is then committed and synced in small transactions, so that it needs few journals.
	// Documents of many MiB may be too large for these limits.
	lowSpaceUnflushedBytes = 64 << 20
	lowSpaceJournalBytes   = 1 << 20

	// readerJournalBytesDefault is the default of StorageOptions.ReaderJournalBytesMax. That is
	// roughly the disk space that journals take anyway under a heavy write load. On a full disk,
	// the limit is divided by lowSpaceReaderJournalDivisor.
	readerJournalBytesDefault    = 512 << 20
	lowSpaceReaderJournalDivisor = 16

	// recentBatchesMax is the number of recent batches that BatchStats.Recent lists: a quarter of a
	// second's worth at the highest rate, at 56 bytes each.
	recentBatchesMax = 512

	// A batch that takes at least stallThreshold, the time of a hundred commits on an SSD, is a
	// stall. DB.Stalls lists the stallsMax longest stalls that began within the last
	// stallRetention.
	stallThreshold = 10 * time.Millisecond
	stallsMax      = 10
	stallRetention = 10 * time.Minute

	reusedEventsMax = 8192 // the largest capacity of a change event slice that a batch passes on for reuse

	recordingNameMax     = 200       // in bytes, so that every file system accepts the name
	recordingBufferBytes = 256 << 10 // a recording is written to its file in pieces of this size

	// LeaseDurationMax is the maximum lifetime of a leased snapshot, including renewals. Its page
	// versions may stay in memory, and its journals on disk, for that long.
	LeaseDurationMax = 30 * time.Second
	// longReadMax is how long a LongRead keeps one snapshot if memory allows. It is enough for an
	// export of 100 GB.
	longReadMax = time.Hour
	// LeasesMax limits the leased snapshots of a database. Every commit examines all open
	// snapshots.
	LeasesMax = 256
	// ReadSetMax limits the documents, prefixes and collections in a read set. They are checked
	// while other writes wait, which takes 60 ms at this limit (BenchmarkDo_ReadSet).
	ReadSetMax = 10_000
	// prefixChangesMax limits the changes that are scanned to check a prefix in a read set. If
	// there are more, the prefix counts as changed.
	prefixChangesMax = 4096
	// uploadPartBytes is the part of an upload that one transaction writes. It is enough to reach
	// disk speed, and is also the memory that an upload uses.
	uploadPartBytes = 4 * bundle.ChunkBytes
	// uploadBufferBytesMax limits the upload data that one request keeps in memory until its
	// command runs. The rest is written in advance.
	uploadBufferBytesMax = 8 << 20
	// stagedBytesMin is the size from which an upload is staged (see Uploads.Stage). A smaller one
	// delays later writes no longer than a full replication batch does.
	stagedBytesMin = writeset.ReferencedBytesMin
	// holdLifetime is how long a replica holds an upload that no write set has claimed. Write sets refer to it
	// only in the first half of that time.
	holdLifetime      = time.Hour
	holdCheckInterval = 5 * time.Minute
	// releaseUploadsTimeout limits how long a failed write waits until other replicas have dropped its uploads.
	releaseUploadsTimeout = 2 * time.Second
	// cleanChunksMax limits the chunks that one transaction removes, because other commands wait
	// for it.
	cleanChunksMax = 64
)

// uniqueWaitMax is how long a write waits for a stale unique index, before its client should try
// another node.
const uniqueWaitMax = 5 * time.Second

// Limits on the memory for applying the cluster's log.
const (
	// entriesMemoryShareMax is the share of a transaction's memory after which ApplyEntries starts no
	// further entry, and a census no further delete; see storage.WriteTx.MemoryShare.
	entriesMemoryShareMax = 0.25
	// A generous estimate for the pages of one write is writePageBytes, for a leaf of each tree, plus
	// writeAmplification times the size of the old and the new document, for revisions and free space.
	writePageBytes     = 128 << 10
	writeAmplification = 4
)

// rebuildRevisionsMax limits the revisions that get their order keys in one transaction. Even if each
// changes a page of its own, the transaction fits the smallest memory profile.
const rebuildRevisionsMax = 1000

// delayedCommandBytesMax is the size of the largest command whose conflict is reported late, because it keeps its
// memory meanwhile.
const delayedCommandBytesMax = 256 << 10
