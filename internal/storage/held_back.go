package storage

// JournalOffset returns the number of journal bytes committed up to tx's snapshot; see
// Env.RetainedBytes.
func (tx *ReadTx) Place() int64 { return tx.snap.volume }

// RetainedBytes returns the uncompressed size of the journal records committed after offset, which
// is a result of ReadTx.JournalOffset. These records stay on disk for as long as that snapshot has
// readers.
func (e *Env) HeldBack(place int64) int64 {
	if now := e.chain.current.Load(); now != nil {
		return max(0, now.volume-place)
	}
	return 0
}

// JournalSpaceLow reports whether the last attempt to get a journal file failed for lack of space.
func (e *Env) IsShort() bool { return e.journalsShort.Load() }
