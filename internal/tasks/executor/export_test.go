package executor

import "sync/atomic"

// FoundBytes returns the counter of bytes that running operations use for document IDs.
// FoundBytesMax limits it.
func (e *Executor) FoundBytes() *atomic.Int64 { return &e.foundBytes }

// FoundBytesMax is the memory limit for document IDs that all operations share.
const FoundBytesMax = sharedFoundBytesMax
