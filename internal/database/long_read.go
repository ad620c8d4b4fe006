package database

import (
	"errors"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/storage"
)

// LongRead reads one snapshot for a long time, in a series of View calls. Between the calls it
// holds nothing that could block a write, because it keeps the snapshot through a lease. If the
// lease ends, as it does when the memory for page versions runs low (see ExpireSnapshots), the read
// continues on the newest snapshot. A LongRead is not safe for concurrent use.
type LongRead struct {
	db               *DB
	token            string
	SnapshotRenewals int // how often the read has moved to a newer snapshot
}

// BeginLongRead starts a read on the newest committed state. The errors are the same as for
// BeginLease.
func (db *DB) BeginLongRead() (*LongRead, error) {
	l, err := db.beginLease("export", longReadMax)
	return &LongRead{db: db, token: l.Token}, err
}

// View runs fn on the snapshot. Data that fn reads is valid only until it returns, so fn should
// read a limited amount and resume from a key in the next call.
func (l *LongRead) View(fn func(tx *storage.ReadTx) error) error {
	err := l.db.ViewLease(l.token, fn)
	if leaseErr := (*LeaseEndedError)(nil); !errors.As(err, &leaseErr) {
		return err
	}
	next, err := l.db.beginLease("export", longReadMax)
	if err != nil {
		return err
	}
	l.token = next.Token
	l.SnapshotRenewals++
	return l.db.ViewLease(l.token, fn)
}

// OpenContent returns a reader for a blob in the snapshot. The caller must close it. OpenContent
// returns a *blob.MissingError if the snapshot contains no such blob.
func (l *LongRead) OpenContent(h blob.Hash) (*ContentReader, error) {
	b, err := l.db.lookUpContent(h, l.View)
	if err != nil {
		return nil, err
	}
	// Register as a reader, in case the read must move to a newer snapshot. That keeps the content
	// unless the cleaner has already started to remove it.
	l.db.cleaner.beginRead(b.Number)
	return &ContentReader{db: l.db, view: l.View, blob: b, chunkIndex: -1}, nil
}

// Close releases the snapshot.
func (l *LongRead) Close() { _ = l.db.EndLease(l.token) } // an error only means that the lease has already ended
