package storage

import (
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/storage/journal"
)

// Stats describes the current state of an environment and its activity since Open.
type Stats struct {
	Tx             TxID // the last committed transaction
	DataBytes      int64
	UsedPages      uint64 // pages ever allocated, including pages that are free now
	Journals       journal.Stats
	UnflushedBytes int64 // current page versions that are not in the data file
	HeldBytes      int64 // all page versions in memory, including versions retained for old readers
	Readers        int64 // open read transactions
	// OldestReaderAge is the time since the oldest snapshot with readers was superseded. It is 0 if
	// that snapshot is the newest.
	OldestReaderAge time.Duration
	UnsyncedBytes   int64 // uncompressed size of the journal records after the newest header

	Commits, Flushes, Syncs    uint64
	PipelinedCommits           uint64 // pipelined commits, which built on a commit that was not yet durable
	JournaledBytes             int64  // bytes written for records, including padding
	FlushedBytes, FlushedPages int64
	FlushTime, SyncTime        time.Duration // cumulative
	// FileGrowthCount is the number of times that the data file has grown.
	FileGrowthCount  uint64
	FramesRead       int64 // pages and overflow runs read into memory because the file is not mapped
	RecoveredRecords int   // records replayed by Open
	// SlowIO counts the writes and syncs, finished or not, that exceeded Options.SlowIOAfter; see
	// Env.IO.
	SlowIO         uint64
	RecoveredBytes int64
	RecoverySpills int // times that recovery wrote pages to the data file to limit its memory
}

// counters holds the running totals behind Stats.
type counters struct {
	commits, pipelined, flushes, syncs atomic.Uint64
	throttles                          atomic.Uint64
	journaledBytes                     atomic.Int64
	flushedBytes, flushedPages         atomic.Int64
	flushTime, syncTime                atomic.Int64
	recoveredRecords, recoveredBytes   int64 // these and the next field are set by Open
	spills                             int
	framesRead, corruptReads           atomic.Int64
	lastCorruption                     atomic.Pointer[error]
}

func (c *counters) recordFlush(written []*buffer, elapsed time.Duration) {
	c.flushes.Add(1)
	c.flushTime.Add(int64(elapsed))
	for _, b := range written {
		c.flushedBytes.Add(int64(len(b.data)))
		c.flushedPages.Add(int64(b.pages()))
	}
}

func (c *counters) recordSync(elapsed time.Duration) {
	c.syncs.Add(1)
	c.syncTime.Add(int64(elapsed))
}

// Stats returns the environment's statistics. It may be called at any time; after Close, it returns
// the final totals.
func (e *Env) Stats() Stats {
	c := &e.counts
	s := Stats{
		HeldBytes: e.pool.inUseBytes.Load(),
		DataBytes: e.data.allocated.Load() * pageBytes, FileGrowthCount: uint64(e.data.growCount.Load()), SlowIO: e.io.SlowCount(),
		Commits: c.commits.Load(), PipelinedCommits: c.pipelined.Load(), Flushes: c.flushes.Load(), Syncs: c.syncs.Load(),
		JournaledBytes: c.journaledBytes.Load(), FlushedBytes: c.flushedBytes.Load(), FlushedPages: c.flushedPages.Load(),
		FlushTime: time.Duration(c.flushTime.Load()), SyncTime: time.Duration(c.syncTime.Load()),
		FramesRead:       c.framesRead.Load(),
		RecoveredRecords: int(c.recoveredRecords), RecoveredBytes: c.recoveredBytes, RecoverySpills: c.spills,
	}
	if e.writable.Load() {
		s.Journals = e.log.Stats()
	}
	if snap := e.chain.current.Load(); snap != nil {
		s.Tx, s.UsedPages, s.UnflushedBytes = snap.tx, uint64(snap.nextPage), snap.tableBytes
		s.UnsyncedBytes = snap.journalOffset - e.synced.Load().journalOffset
	}
	s.Readers = e.chain.readerCount()
	s.OldestReaderAge, _ = e.chain.oldestReaderAge(e.opts.Now())
	return s
}

// CorruptReads returns the number of reads that found a damaged page, and the error of the last one.
func (e *Env) CorruptReads() (count int64, last error) {
	if count = e.counts.corruptReads.Load(); count > 0 {
		last = *e.counts.lastCorruption.Load()
	}
	return count, last
}

func (c *snapshotChain) readerCount() (n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for s := c.oldest; s != nil; s = s.newer {
		n += s.readers.Load()
	}
	return n
}
