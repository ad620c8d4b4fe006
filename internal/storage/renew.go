package storage

// Renew moves the transaction to the newest snapshot, as if it had been closed and reopened.
// Everything obtained from it before becomes invalid. A long scan calls Renew at a point where it
// can resume from a key, to release the pages and journals that it retains. Renew must not run
// concurrently with other uses of the transaction.
//
// If the environment is closed, Renew returns a *ClosedError, and the transaction remains usable on
// its old snapshot.
func (tx *ReadTx) Renew() error {
	e, old := tx.env, tx.snap
	next := e.chain.acquire()
	if next == nil {
		_ = e.unlockIfUnused() // acquire's brief reference may have kept the directory locked
		return &ClosedError{Dir: e.opts.Dir}
	}
	tx.snap = next
	if e.opts.NoMmap {
		tx.frames.reset()
	}
	tx.frames.begin(e, next.file)
	e.releaseSnapshot(old)
	return nil
}

// RenewSnapshotBytes returns Options.RenewSnapshotBytes, the number of bytes that a scan should
// read between calls to Renew.
func (tx *ReadTx) RenewSnapshotBytes() int64 { return tx.env.opts.RenewSnapshotBytes }

// releaseSnapshot removes one reader from snap.
func (e *Env) releaseSnapshot(snap *snapshot) {
	if snap.readers.Add(-1) == 0 && e.chain.current.Load() == nil {
		// the environment was closed earlier, so there is no caller to report an unlock error to
		_ = e.unlockIfUnused()
	}
}
