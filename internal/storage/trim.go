package storage

// Trim releases the environment's pooled buffers to the garbage collector and requests a background
// flush. It returns immediately. Trim is meant for when memory is low or the process is idle,
// because the next transactions have to allocate their buffers again.
func (e *Env) Trim() {
	e.pool.drain()
	notify(e.background.flushCh)
}

func (p *bufferPool) drain() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free = nil
}
