package replication

import "sync"

// rwLock is a readers-writer lock for holders that wait for a disk or another node. Unlike
// sync.RWMutex it is built on sync.Cond, so testing/synctest sees its waiters as blocked and can
// advance virtual time.
type rwLock struct {
	mu             sync.Mutex // guards the fields below
	changed        sync.Cond
	readers        int
	hasWriter      bool
	waitingWriters int // waiting writers take precedence over new readers
}

func newRWLock() *rwLock {
	t := &rwLock{}
	t.changed.L = &t.mu
	return t
}

// rlock acquires the lock for reading, and returns a function that releases it.
func (t *rwLock) rlock() (unlock func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.hasWriter || t.waitingWriters > 0 {
		t.changed.Wait()
	}
	t.readers++
	return func() { t.update(func() { t.readers-- }) }
}

// lock acquires the lock exclusively, and returns a function that releases it.
func (t *rwLock) lock() (unlock func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waitingWriters++
	for t.hasWriter || t.readers > 0 {
		t.changed.Wait()
	}
	t.waitingWriters--
	t.hasWriter = true
	return func() { t.update(func() { t.hasWriter = false }) }
}

func (t *rwLock) update(fn func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	fn()
	t.changed.Broadcast()
}
