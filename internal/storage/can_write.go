package storage

// CanWrite returns nil if the environment is in a state to accept writes, though a commit may still
// find the disk full. Otherwise it returns a *DiskFullError, *FailedError or *ClosedError.
func (e *Env) CanWrite() error {
	if err := e.Failed(); err != nil {
		return err
	}
	return e.ensureWritable()
}

// RetryAllocation tries again to allocate the data file space and the journal that a full disk
// denied to a commit, so that they are ready for the next commit. It returns the same errors as
// CanWrite.
func (e *Env) RetryAllocation() error {
	if err := e.data.allocate(e.failedAllocationPages.Load()); err != nil {
		return e.failUnlessTransient(err)
	}
	if !e.journalSpaceLow.Load() {
		return nil
	}
	return e.prepareJournal()
}
