package database

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// BatchPosition returns the position of a committed Batch: a change vector entry that names the
// writing replica and its etag after the Batch. Any replica whose known vector
// (docstore.Store.KnownVector) includes that entry has all writes of the Batch. For a retried
// Batch, the position may belong to the replica that ran the first attempt.
func (db *DB) BatchPosition(b *Batch) changevector.Entry {
	if b.Idempotency != nil {
		// the position in a receipt is a change vector with exactly one entry
		v, _ := changevector.Parse(b.Idempotency.Out.Position)
		return v[0]
	}
	tag, id := db.store.LastWriter()
	return changevector.Entry{Tag: tag, Etag: b.Etag, DatabaseID: id}
}

// AwaitKnown waits until this replica has all writes up to position, that is, until its known
// vector contains position. If ctx ends first, it returns a *BehindError.
func (db *DB) AwaitKnown(ctx context.Context, position changevector.Vector) error {
	for {
		committed := db.commitSignal.next() // before reading the snapshot, so that no commit is missed
		var known changevector.Vector
		if err := db.View(func(tx *storage.ReadTx) (err error) {
			known, err = db.store.KnownVector(tx)
			return err
		}); err != nil || changevector.ContainsLocalWrites(known, position) {
			return err
		}
		select {
		case <-committed:
		case <-ctx.Done():
			return &BehindError{Wanted: position, Known: known}
		case <-db.closing:
			return &ClosedError{Name: db.name}
		}
	}
}

// BehindError reports that the replica lacks writes that the caller depends on.
type BehindError struct{ Wanted, Known changevector.Vector }

func (e *BehindError) Kind() fault.Kind { return fault.Unavailable }

func (e *BehindError) Error() string {
	return fmt.Sprintf("this replica has not received the writes up to %q yet, it is at %q: use another node, or try again later",
		e.Wanted, e.Known)
}
