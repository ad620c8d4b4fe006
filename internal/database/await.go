package database

import (
	"context"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage"
)

// Await waits until the database has a readable write after the given etag, and returns the last
// readable etag. It returns at once if such a write exists. A reader of the change feed calls it
// whenever it has read to the end. It returns the error of ctx, or a *ClosedError.
func (db *DB) Await(ctx context.Context, after int64) (last int64, err error) {
	var committed <-chan struct{}
	for {
		if last, err = db.lastEtag(); err != nil || last > after {
			return last, err
		}
		if committed == nil {
			committed = db.commitSignal.next()
			continue // check again, because a commit may have happened before the channel existed
		}
		select {
		case <-committed:
			committed = nil
		case <-ctx.Done():
			return last, ctx.Err()
		case <-db.closing:
			return last, &ClosedError{Name: db.name}
		}
	}
}

func (db *DB) lastEtag() (last int64, err error) {
	err = db.View(func(tx *storage.ReadTx) (err error) {
		last, err = db.store.LastEtag(tx)
		return err
	})
	return last, err
}

// NextCommit returns a channel that is closed when the next commit of any kind has become readable,
// or has failed. Call it before reading a snapshot, so that no commit is missed.
func (db *DB) NextCommit() <-chan struct{} { return db.commitSignal.next() }

// commitSignal wakes the goroutines that wait for the next commit. Without waiters, it costs a
// commit one atomic load.
//
// No wakeup is lost. A waiter installs the channel and then reads the newest snapshot, while a
// commit publishes its snapshot and then looks for the channel. At least one of them sees the
// other.
type commitSignal struct{ channel atomic.Pointer[chan struct{}] }

// next returns a channel that the next call of wake closes.
func (s *commitSignal) next() <-chan struct{} {
	for {
		if c := s.channel.Load(); c != nil {
			return *c
		}
		c := make(chan struct{})
		if s.channel.CompareAndSwap(nil, &c) {
			return c
		}
	}
}

// wake wakes all waiters. It is called when a commit has become readable.
func (s *commitSignal) wake() {
	if s.channel.Load() == nil || mutation.Is(mutation.ForgetWaiter) {
		return
	}
	if c := s.channel.Swap(nil); c != nil {
		close(*c)
	}
}
