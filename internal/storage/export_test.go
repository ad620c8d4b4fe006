package storage

// KeysOpen reports whether the derived keys are in memory.
func (e *Env) KeysOpen() bool {
	e.keyCache.mu.Lock()
	defer e.keyCache.mu.Unlock()
	return e.keyCache.keys != nil
}

// Unmetered returns o with I/O metering disabled.
func Unmetered(o Options) Options {
	o.unmetered = true
	return o
}

// PooledBytes returns the size of the free buffers in the pool.
func (e *Env) PooledBytes() int64 {
	e.pool.mu.Lock()
	defer e.pool.mu.Unlock()
	return int64(len(e.pool.free)) * pageBytes
}

// MappingForbidden is true if this build never maps files, regardless of the options.
const MappingForbidden = mappingForbidden

// DropWindow discards the export's read-ahead buffer, so that it sees later changes of the file.
// The files of tests fit into one window, whereas a real export refills it constantly.
func (x *Export) DropWindow() { x.window = x.window[:0] }

// FlushWithoutPersist flushes as the background flusher does, leaving deferred commits as they are.
func (e *Env) FlushWithoutPersist() error { return e.flush() }
