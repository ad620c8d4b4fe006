package storage

// SetExtraFlushBytes lets the given amount of unflushed pages accumulate on top of
// Options.FlushAboveBytes, so that a page that changes repeatedly is written less often. It is
// meant for environments that share an amount of memory, and may be called at any time. The
// journals grow by as much before a sync, and the limits on deferred changes and pooled buffers by
// a part of it. Options.MaxUnflushedBytes still applies.
func (e *Env) SetExtraFlushBytes(bytes int64) {
	e.extraFlushBytes.Store(bytes)
	e.pool.bytesMax.Store(e.opts.PoolBytesMax + bytes/extraPoolDivisor)
}

// flushAboveBytes returns the current value of Options.FlushAboveBytes.
func (e *Env) flushAboveBytes() int64 { return e.opts.FlushAboveBytes + e.extraFlushBytes.Load() }

// syncAboveBytes returns the current value of Options.SyncAboveBytes.
func (e *Env) syncAboveBytes() int64 { return e.opts.SyncAboveBytes + e.extraFlushBytes.Load() }

// deferredBytesMax returns the limit on the pages that a series of deferred commits changes.
func (e *Env) deferredBytesMax() int64 {
	return min(e.opts.FlushAboveBytes/2+e.extraFlushBytes.Load()/extraDeferredDivisor, e.opts.MaxUnflushedBytes/4)
}
