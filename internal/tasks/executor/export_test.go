package executor

import "sync/atomic"

// MatchBytes returns the counter of bytes that running operations use for document IDs.
// SharedMatchBytesMax limits it.
func (e *Executor) MatchBytes() *atomic.Int64 { return &e.matchBytes }

// SharedMatchBytesMax is the memory limit for document IDs that all operations share.
const SharedMatchBytesMax = sharedMatchBytesMax
