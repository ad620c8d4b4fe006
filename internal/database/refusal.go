package database

import (
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// refusalCounts is how long a refused write speaks for those to come: another one may be smaller, and find room.
const refusalCounts = 10 * time.Second

// refusal is the last write, which the storage has refused.
type refusal struct {
	err error
	at  time.Time
}

// CanWrite returns why writes are refused at the moment, or nil. After one was refused it finds out by itself when that has passed.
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

// Refused returns why the last write found no room, or nil when it did. Unlike CanWrite it touches no file, and does not know whether there is room by now.
func (db *DB) Refused() error {
	if last := db.refused.Load(); last != nil {
		return last.err
	}
	return nil
}

// noteRefusal remembers whether the storage takes writes, as the last one has shown.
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

// checkGuard applies Options.WriteGuard. It exempts commands that acknowledge nothing to anyone:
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
