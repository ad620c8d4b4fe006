package replica

import "sync"

// Readers tracks short background reads of a replica, so that the server can wait for them before it
// closes the database. A read transaction that outlives the database keeps its directory locked, and
// an immediate reopening would fail. The zero value is ready to use.
type Readers struct {
	running sync.WaitGroup

	mu     sync.Mutex // guards closed, and orders additions to running before the wait
	closed bool
}

// Do calls read, unless Close has been called.
func (r *Readers) Do(read func()) {
	r.mu.Lock()
	if r.closed {
		r.mu.Unlock()
		return
	}
	r.running.Add(1)
	r.mu.Unlock()
	defer r.running.Done()
	read()
}

// Close refuses further reads, and waits for the running ones.
func (r *Readers) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.running.Wait()
}
