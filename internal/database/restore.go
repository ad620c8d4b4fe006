package database

import (
	"bytes"
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// The commands of an import: they store what comes from elsewhere, as it was there.

// Restore stores a document with all that is attached to it.
type Restore struct {
	In         bundle.Restored
	Compare    bool // asks for Found
	KeepOthers bool // with Compare: a document of another collection is not replaced, but a *docstore.CollectionMismatchError; nor is one whose ID differs in case

	Missing []bundle.Attachment // left out, as their contents are nowhere
	Found   Found
}

// Found is what had the ID of a restored document before.
type Found uint8

// What can be found.
const (
	FoundNothing   Found = iota
	FoundSame            // and nothing was written
	FoundOther           // another version
	FoundElsewhere       // a document of another collection
)

// Run implements Command.
func (c *Restore) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	if older, err := c.givesWay(tx, store); err != nil || older {
		return err
	}
	there, err := c.find(tx, store)
	if err != nil {
		return err
	}
	if c.Missing, err = store.Restore(tx, c.In); err != nil || c.Found != FoundOther || there.Etag == 0 {
		return err
	}
	now, _, err := store.Get(tx, c.In.Put.ID)
	if now.Etag == there.Etag {
		c.Found = FoundSame
	}
	return err
}

// Foresee sets Found without writing. It compares the fields and the metadata of the documents, not their extensions.
func (c *Restore) Foresee(tx storage.Tx, store *bundle.Store) error {
	there, err := c.find(tx, store)
	if c.Found == FoundOther && there.Etag != 0 && bytes.Equal(there.Data, c.In.Put.Data) {
		c.Found = FoundSame
	}
	return err
}

// find sets Found as if any document that is there were different. It returns that document, unless it is in conflict.
func (c *Restore) find(tx storage.Tx, store *bundle.Store) (docstore.Document, error) {
	if c.Found = FoundNothing; !c.Compare {
		return docstore.Document{}, nil
	}
	there, ok, err := store.Get(tx, c.In.Put.ID)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		c.Found = FoundOther
		return docstore.Document{}, nil
	}
	if err != nil || !ok {
		return there, err
	}
	given, _ := c.In.Put.Data.Root().Path("@metadata.@collection")
	switch collection := cmp.Or(given.Str(), docstore.EmptyCollection); {
	case c.KeepOthers && there.ID != c.In.Put.ID: // where the key comes from, these are two documents
		return there, &docstore.InvalidIDError{ID: c.In.Put.ID, Why: "IDs are case-insensitive, and " + strconv.Quote(there.ID) + " already exists; take the IDs from another field"}
	case strings.EqualFold(there.Collection, collection):
		c.Found = FoundOther
	case c.KeepOthers && there.Collection != docstore.EmptyCollection:
		return there, &docstore.CollectionMismatchError{ID: there.ID, Existing: there.Collection, Given: collection}
	case there.Collection == docstore.EmptyCollection: // it only gets the collection that it lacked
		c.Found = FoundOther
	default:
		c.Found = FoundElsewhere
	}
	return there, nil
}

// givesWay reports whether the document says that fewer ids were given out than the one that is there: ids must not be given out again.
func (c *Restore) givesWay(tx *storage.WriteTx, store *bundle.Store) (bool, error) {
	if collection, _ := c.In.Put.Data.Root().Path("@metadata.@collection"); collection.Str() != docstore.HiLoCollection {
		return false, nil
	}
	there, ok, err := store.Get(tx, c.In.Put.ID)
	if err != nil || !ok {
		return false, err
	}
	ours, _ := there.Data.Root().Field("Max")
	theirs, _ := c.In.Put.Data.Root().Field("Max")
	a, ok1 := ours.Int64()
	b, ok2 := theirs.Int64()
	return ok1 && ok2 && a >= b, nil
}

// SizeBytes implements Command.
func (c *Restore) SizeBytes() int { return len(c.In.Put.Data) }

// RestoreRevision stores a revision.
type RestoreRevision struct {
	In       docstore.RestoredRevision
	Contents bundle.Contents
	Stored   bool // false: it was there
	Missing  []bundle.Attachment
}

// Run implements Command.
func (c *RestoreRevision) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Stored, c.Missing, err = store.RestoreRevision(tx, c.In, c.Contents)
	return err
}

// SizeBytes implements Command.
func (c *RestoreRevision) SizeBytes() int { return len(c.In.Data) }

// RestoreVersion adds a version of a document that was in conflict.
type RestoreVersion struct{ In docstore.Version }

// Run implements Command.
func (c *RestoreVersion) Run(tx *storage.WriteTx, store *bundle.Store) error {
	_, err := store.RestoreVersion(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *RestoreVersion) SizeBytes() int { return len(c.In.Data) }

// RestoreCounters gives counters the values that they had. The document keeps its time.
type RestoreCounters struct {
	ID         string
	Ops        []counter.Op
	InConflict bool // the document is, so nothing was written
}

// Run implements Command.
func (c *RestoreCounters) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.InConflict, err = unlessInConflict(store.Quietly(func() error {
		_, err := store.ChangeCounters(tx, c.ID, c.Ops)
		return err
	}))
	return err
}

// unlessInConflict tells an error that says that a document is in conflict from others.
func unlessInConflict(err error) (bool, error) {
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return true, nil
	}
	return false, err
}

// SizeBytes implements Command.
func (c *RestoreCounters) SizeBytes() int { return (&ChangeCounters{ID: c.ID, Ops: c.Ops}).SizeBytes() }

// RestoreSeries writes entries of a time series as they were stored. The document keeps its time.
type RestoreSeries struct {
	ID, Name   string
	Entries    []timeseries.Entry
	InConflict bool // the document is, so nothing was written
}

// Run implements Command.
func (c *RestoreSeries) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.InConflict, err = unlessInConflict(store.Quietly(func() error { return store.RestoreSeries(tx, c.ID, c.Name, c.Entries) }))
	return err
}

// SizeBytes implements Command.
func (c *RestoreSeries) SizeBytes() int {
	return (&ChangeSeries{In: bundle.SeriesChange{ID: c.ID, Name: c.Name, Appends: c.Entries}}).SizeBytes()
}

// RestoreDeletedRange deletes the entries of a time series that were deleted elsewhere. The document keeps its time.
type RestoreDeletedRange struct {
	ID, Name   string
	Range      bundle.SeriesRange
	InConflict bool // the document is, so nothing was deleted
}

// Run implements Command.
func (c *RestoreDeletedRange) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.InConflict, err = unlessInConflict(store.Quietly(func() error { return store.RestoreDeletedRange(tx, c.ID, c.Name, c.Range) }))
	return err
}

// SizeBytes implements Command.
func (c *RestoreDeletedRange) SizeBytes() int { return len(c.ID) + len(c.Name) }
