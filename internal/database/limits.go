package database

import (
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// Bounds of scripts; those of a single one are Options.ScriptLimits.
const (
	scriptsTimeMax  = 30 * time.Second      // all scripts of one command, ahead of the writer: no honest batch takes as long
	urgentTimeMax   = 50 * time.Millisecond // the same in the writer, while all others wait: a thousand common patches of one document
	planAttemptsMax = 4                     // plans of one command before a slow script is given up
)

// Bounds of the write queue. They keep memory and latency of one batch in hand; passing the count is an error of kind fault.Unavailable.
const (
	queueCountMax = 65536    // commands that may wait; more means that the disk is far behind its callers
	batchCountMax = 8192     // commands in one transaction; a larger batch only adds latency
	batchBytesMax = 16 << 20 // bytes of documents in one transaction unless Options say otherwise, so that one journal record stays small
	takeCountMax  = 16       // commands taken out of the queue at once, so that a batch can end in between
	worthCount    = 32       // commands that are worth a write of their own when as many wait
	worthBytes    = 1 << 20  // bytes of documents that are
	enoughBytes   = 4 << 20  // no more is merged into a batch that has as many: it would save nothing, wait longer, and outgrow the buffers that are kept
	dropCountMax  = 8        // dropped transactions in one batch before its commands run one by one

	// keptBytesMax is kept of the disk for removals: the pages that the tombstones of a large database may take at once, 4 MiB, and what leads
	// to them.
	keptBytesMax = 4<<20 + 512<<10

	// A compaction on a full disk commits and syncs the copy in small steps, so that it needs few journals; documents of many MiB may be too large
	// for that.
	frugalUnflushedBytes = 64 << 20
	frugalJournalBytes   = 1 << 20

	// heldBackBytesMax is the default of StorageOptions.HeldBackBytesMax: what journals take anyway where writes are many. On a full disk it is a
	// part of that.
	heldBackBytesMax      = 512 << 20
	heldBackPartWhenShort = 16

	// batchesKeptMax is how many batches are listed one by one: a quarter of a second of the quickest, 56 bytes each.
	batchesKeptMax = 512

	// A batch of stallMin is a stall: a hundred commits of a solid-state disk. The stallsMax longest are listed, for stallsKeptFor.
	stallMin      = 10 * time.Millisecond
	stallsMax     = 10
	stallsKeptFor = 10 * time.Minute

	writtenKeepMax = 8192 // noted writes whose memory a batch leaves to the next

	recordingNameMax     = 200       // bytes, so that every file system takes the name
	recordingBufferBytes = 256 << 10 // of a recording are handed to the operating system at once

	// LeaseMax is how long a leased snapshot lives, renewed or not: so long its page versions may stay in memory, and journals on
	// the disk.
	LeaseMax = 30 * time.Second
	// longReadMax is how long a LongRead keeps one state, while memory is not short: an export of 100 GB.
	longReadMax = time.Hour
	// LeasesMax is how many snapshots of a database may be leased at once. Each commit looks at all states that are kept.
	LeasesMax = 256
	// ReadSetMax is how many documents, prefixes and collections a batch may have read: they are checked while other writes wait,
	// 60 ms for so many (BenchmarkDo_ReadSet).
	ReadSetMax = 10_000
	// prefixChangesMax is how many changes since the read are looked at for those under a prefix; when there are more the
	// prefix counts as changed.
	prefixChangesMax = 4096
	// pieceBytes of an upload are written by one transaction: enough for the speed of a disk, and what an upload takes in memory.
	pieceBytes = 4 * bundle.ChunkBytes
	// heldBytesMax bounds what the uploads of one request keep in memory until their command runs; the others are written ahead.
	heldBytesMax = 8 << 20
	// stagedBytesMin is the size from which a content is staged. A smaller one delays later writes no
	// longer than a full batch of replication does.
	stagedBytesMin = 2 << 20
	// cleanChunksMax bounds the chunks removed by one transaction, which the commands of others wait for.
	cleanChunksMax = 64
)
