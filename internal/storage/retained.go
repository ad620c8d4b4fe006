package storage

// JournalOffset returns the uncompressed size of the journal records up to tx's snapshot, counted
// from the point where recovery began in Open. See Env.RetainedBytes.
func (tx *ReadTx) JournalOffset() int64 { return tx.snap.journalOffset }

// RetainedBytes returns the uncompressed size of the journal records committed after offset, which
// is a result of ReadTx.JournalOffset. These records stay on disk for as long as that snapshot has
// readers.
func (e *Env) RetainedBytes(offset int64) int64 {
	if current := e.chain.current.Load(); current != nil {
		return max(0, current.journalOffset-offset)
	}
	return 0
}

// JournalSpaceLow reports whether the last attempt to get a journal file failed for lack of space.
func (e *Env) JournalSpaceLow() bool { return e.journalSpaceLow.Load() }

// BufferBytes returns the memory of the page versions and of the pooled buffers.
func (e *Env) BufferBytes() int64 {
	e.pool.mu.Lock()
	defer e.pool.mu.Unlock()
	return e.pool.inUseBytes.Load() + int64(len(e.pool.free))*pageBytes
}

// UsedBytes returns the size of the pages up to the last one that was allocated, or 0 after Close.
func (e *Env) UsedBytes() int64 {
	if current := e.chain.current.Load(); current != nil {
		return int64(current.nextPage) * pageBytes
	}
	return 0
}
