package replication

import "sync"

// rwLock is a readers-writer lock for holders that wait for a disk or another node. Unlike
// sync.RWMutex it is built on sync.Cond, so testing/synctest sees its waiters as blocked and can
// advance virtual time.
type turns struct {
	mu     sync.Mutex // guards the fields below
	moved  sync.Cond
	shared int
	alone  bool
	asked  int // waiting writers take precedence over new readers
}

func newTurns() *turns {
	t := &turns{}
	t.moved.L = &t.mu
	return t
}

// rlock acquires the lock for reading, and returns a function that releases it.
func (t *turns) share() (done func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.alone || t.asked > 0 {
		t.moved.Wait()
	}
	t.shared++
	return func() { t.change(func() { t.shared-- }) }
}

// lock acquires the lock exclusively, and returns a function that releases it.
func (t *turns) take() (done func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.asked++
	for t.alone || t.shared > 0 {
		t.moved.Wait()
	}
	t.asked--
	t.alone = true
	return func() { t.change(func() { t.alone = false }) }
}

func (t *turns) change(how func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	how()
	t.moved.Broadcast()
}
