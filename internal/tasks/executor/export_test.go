package executor

import "sync/atomic"

// MatchBytes returns the counter of bytes that running operations use for document IDs.
// SharedMatchBytesMax limits it.
func (e *Executor) FoundBytes() *atomic.Int64 { return &e.foundBytes }

// SharedMatchBytesMax is the memory limit for document IDs that all operations share.
const FoundBytesMax = sharedFoundBytesMax
