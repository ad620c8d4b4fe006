package storage

// Trim releases the environment's pooled buffers to the garbage collector and requests a background
// flush. It returns immediately. Trim is meant for when memory is low or the process is idle,
// because the next transactions have to allocate their buffers again.
func (e *Env) Trim() {
	if e.Suspended() {
		return // suspending has released everything
	}
	e.releaseBuffers()
	notify(e.background.flushCh)
}

func (e *Env) releaseBuffers() {
	e.pool.drain()
	if e.writable.Load() && e.writerMu.TryLock() {
		e.trimWriterLocked()
		e.writerMu.Unlock()
	}
	if e.flushMu.TryLock() {
		e.data.sealed = nil
		if e.data.crypto != nil {
			e.data.crypto.images.Trim()
		}
		e.flushMu.Unlock()
	}
	e.countBuffers()
}

// trimWriterLocked releases the buffers in which commits are encoded, unless one is being written.
func (e *Env) trimWriterLocked() {
	w := &e.writer
	if w.retirePending(); w.pending != nil {
		return
	}
	for i := range w.sets {
		w.sets[i].payload, w.sets[i].preEncoded = nil, nil
	}
	e.log.Trim()
	e.bufferAccount.recordBytesMax.Store(0)
}

func (p *bufferPool) drain() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free = nil
}
