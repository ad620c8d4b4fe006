package database

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// PositionOf returns the position of a committed batch: a replica that has come so far has all of it. That of a retry may be on another replica.
func (db *DB) PositionOf(b *Batch) changevector.Entry {
	if b.Once != nil {
		v, _ := changevector.Parse(b.Once.Out.Position) // a receipt has exactly one entry
		return v[0]
	}
	tag, id := db.store.Owner()
	return changevector.Entry{Tag: tag, Etag: b.Etag, DatabaseID: id}
}

// AwaitKnown returns when this replica has all writes up to a position. If ctx ends first, the error is a *BehindError.
func (db *DB) AwaitKnown(ctx context.Context, position changevector.Vector) error {
	for {
		written := db.awaited.next() // before the look, so that no commit is missed
		var known changevector.Vector
		if err := db.View(func(tx *storage.ReadTx) (err error) {
			known, err = db.store.Known(tx)
			return err
		}); err != nil || docstore.Contains(known, position) {
			return err
		}
		select {
		case <-written:
		case <-ctx.Done():
			return &BehindError{Wanted: position, Known: known}
		case <-db.closing:
			return &ClosedError{Name: db.name}
		}
	}
}

// BehindError reports a replica that lacks writes which the caller depends on.
type BehindError struct{ Wanted, Known changevector.Vector }

// Kind implements the fault package's contract.
func (e *BehindError) Kind() fault.Kind { return fault.Unavailable }

func (e *BehindError) Error() string {
	return fmt.Sprintf("this replica has not received the writes up to %q yet, it is at %q: use another node, or try again later", e.Wanted, e.Known)
}
