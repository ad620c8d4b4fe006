package database

import (
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// refusalValidFor is how long after a refused write CheckWritable assumes that later writes are
// refused too. The time is limited, because a smaller write may still fit.
const refusalValidFor = 10 * time.Second

// refusal records that storage refused the last write, because the disk was full or because readers
// of old snapshots retained too much memory.
type refusal struct {
	err error
	at  time.Time
}

// CheckWritable returns the reason why writes are currently refused, or nil. For refusalValidFor
// after a refused write, it returns that write's error. After that it checks whether the cause is
// gone, without needing another write: it tries to allocate the missing disk space, and checks
// whether readers of old snapshots still retain much memory.
func (db *DB) CheckWritable() error {
	if err := db.env.CanWrite(); err != nil {
		return err
	}
	last := db.lastRefusal.Load()
	if last == nil {
		return nil
	}
	if db.options.Now().Sub(last.at) < refusalValidFor {
		return last.err
	}
	if err := db.env.RetryAllocation(); err != nil {
		return err
	}
	if _, readerTooOld := errors.AsType[*storage.ReaderTooOldError](last.err); readerTooOld && db.env.UnderMemoryPressure() {
		return last.err
	}
	db.lastRefusal.CompareAndSwap(last, nil)
	return nil
}

// LastRefusal returns the error of the last write if it failed for lack of disk space or memory,
// and nil otherwise. Unlike CheckWritable it does no I/O, and does not know whether space has
// become available since.
func (db *DB) LastRefusal() error {
	if last := db.lastRefusal.Load(); last != nil {
		return last.err
	}
	return nil
}

// recordRefusal records whether storage refused the last write, whose result was err.
func (db *DB) recordRefusal(err error) {
	if err == nil {
		if db.lastRefusal.Load() != nil {
			db.lastRefusal.Store(nil)
		}
		return
	}
	_, full := errors.AsType[*storage.DiskFullError](err)
	_, readerTooOld := errors.AsType[*storage.ReaderTooOldError](err)
	if full || readerTooOld {
		db.lastRefusal.Store(&refusal{err: err, at: db.options.Now()})
	}
}

// checkWriteGuard applies Options.WriteGuard to a command with the given traits.
func (db *DB) checkWriteGuard(traits Traits) error {
	if db.options.WriteGuard == nil || traits.Has(SkipsWriteGuard) {
		return nil
	}
	return db.options.WriteGuard()
}
