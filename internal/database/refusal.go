package database

import (
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// refusalValidFor is how long a refused write is taken to predict later ones. It is limited,
// because a smaller write may still fit.
const refusalCounts = 10 * time.Second

// refusal records that storage refused the last write.
type refusal struct {
	err error
	at  time.Time
}

// CanWrite returns the reason why writes are currently refused, or nil. After a refusal, it detects
// by itself when writes are possible again.
func (db *DB) CanWrite() error {
	if err := db.env.CanWrite(); err != nil {
		return err
	}
	last := db.refused.Load()
	if last == nil {
		return nil
	}
	if db.options.Now().Sub(last.at) < refusalCounts {
		return last.err
	}
	if err := db.env.MakeRoom(); err != nil {
		return err
	}
	if _, old := errors.AsType[*storage.ReaderTooOldError](last.err); old && db.env.MemoryIsTight() {
		return last.err
	}
	db.refused.CompareAndSwap(last, nil)
	return nil
}

// LastRefusal returns the error of the last write if it failed for lack of disk space or memory,
// and nil otherwise. Unlike CanWrite it does no I/O, and does not know whether space has become
// available since.
func (db *DB) Refused() error {
	if last := db.refused.Load(); last != nil {
		return last.err
	}
	return nil
}

// recordRefusal records whether storage refused the last write, whose result was err.
func (db *DB) noteRefusal(err error) {
	if err == nil {
		if db.refused.Load() != nil {
			db.refused.Store(nil)
		}
		return
	}
	_, full := errors.AsType[*storage.DiskFullError](err)
	_, old := errors.AsType[*storage.ReaderTooOldError](err)
	if full || old {
		db.refused.Store(&refusal{err: err, at: db.options.Now()})
	}
}

// checkGuard applies Options.WriteGuard. It exempts commands that acknowledge nothing to a client:
// local bookkeeping, and transactions that the cluster has already committed. A database needs
// those to open and to serve reads.
func (db *DB) checkGuard(cmd Command) error {
	if db.options.WriteGuard == nil {
		return nil
	}
	switch cmd.(type) {
	case *follow, *takeIn, *unfollow, *cleanContent, *expireReceipts, *TrackDates, *Forget, *Settle, *Decided:
		return nil
	}
	return db.options.WriteGuard()
}
