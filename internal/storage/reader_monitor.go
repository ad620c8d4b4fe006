package storage

import "time"

// readerMonitor logs long-running readers. It warns once for each snapshot that still has readers
// Options.OldReaderAfter after it was superseded. It also warns when page versions exceed half of
// their memory limit, and not again until they have dropped below a quarter.
type readerMonitor struct {
	env          *Env
	warnedTx     TxID // the newest transaction whose readers were logged
	warnedMemory bool // the memory warning has been logged
}

// check logs any new warnings. The watchdog calls it periodically.
func (m *readerMonitor) check() {
	oldest := m.logOldReaders()
	inUseBytes, limit := m.env.pool.inUseBytes.Load(), m.env.opts.MaxUnflushedBytes
	switch {
	case m.env.UnderMemoryPressure() && !m.warnedMemory:
		m.warnedMemory = true
		m.env.opts.Logger.Warn("page versions use half of their memory limit", "dir", m.env.opts.Dir, "held_bytes", inUseBytes, "bound_bytes", limit,
			"unflushed_bytes", m.env.unflushedBytes(), "tx", uint64(oldest.ID), "readers", oldest.Count,
			"age", oldest.ReplacedAge.String(), "pages_held", oldest.PagesHeld)
	case inUseBytes < limit/4:
		m.warnedMemory = false
	}
}

// UnderMemoryPressure reports whether page versions use more than half of
// Options.MaxUnflushedBytes. Callers that can do without their old snapshots should then close
// them, before writes are refused.
func (e *Env) UnderMemoryPressure() bool {
	return e.pool.inUseBytes.Load() > e.opts.MaxUnflushedBytes/2
}

// logOldReaders logs the readers that have become old. It returns the readers of the oldest
// snapshot, or the zero Transaction if no superseded snapshot has readers.
func (m *readerMonitor) logOldReaders() (oldest Transaction) {
	for _, tx := range m.env.chain.appendReaders(nil, m.env.opts.Now()) {
		if tx.ReplacedAge > oldest.ReplacedAge {
			oldest = tx // the first match, as later snapshots were superseded later
		}
		if limit := m.env.opts.OldReaderAfter; limit < 0 || tx.ReplacedAge < max(limit, time.Nanosecond) || tx.ID <= m.warnedTx {
			continue
		}
		m.warnedTx = tx.ID
		m.env.opts.Logger.Warn("old reader holds page versions and journals", "dir", m.env.opts.Dir, "tx", uint64(tx.ID),
			"readers", tx.Count, "age", tx.ReplacedAge.String(), "pages_held", tx.PagesHeld,
			"held_bytes", m.env.pool.inUseBytes.Load(), "bound_bytes", m.env.opts.MaxUnflushedBytes)
	}
	return oldest
}

// unflushedBytes returns the size of the current page versions that are not in the data file.
func (e *Env) unflushedBytes() int64 {
	if snap := e.chain.current.Load(); snap != nil {
		return snap.tableBytes
	}
	return 0
}
