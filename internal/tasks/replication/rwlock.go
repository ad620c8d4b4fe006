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
	l := &rwLock{}
	l.changed.L = &l.mu
	return l
}

// rlock acquires the lock for reading, and returns a function that releases it.
func (l *rwLock) rlock() (unlock func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.hasWriter || l.waitingWriters > 0 {
		l.changed.Wait()
	}
	l.readers++
	return func() { l.update(func() { l.readers-- }) }
}

// lock acquires the lock exclusively, and returns a function that releases it.
func (l *rwLock) lock() (unlock func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waitingWriters++
	for l.hasWriter || l.readers > 0 {
		l.changed.Wait()
	}
	l.waitingWriters--
	l.hasWriter = true
	return func() { l.update(func() { l.hasWriter = false }) }
}

func (l *rwLock) update(fn func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fn()
	l.changed.Broadcast()
}
