package database

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file contains the commands of an import, which store data as it was in another database.

// Restore stores an imported document with its attachments.
type Restore struct {
	In      bundle.RestoredDocument
	Compare bool // compare the document with the existing one, and set Found
	// RejectIDCollisions, together with Compare, protects a stored document that has the same ID
	// but is probably unrelated to the imported one. The command then fails with a
	// *docstore.CollectionMismatchError if that document is in another collection, and with a
	// *docstore.InvalidIDError if its ID differs in case.
	RejectIDCollisions bool

	// the result: the attachments that were omitted because their contents are unavailable
	Missing []bundle.Attachment
	// the result, if Compare is set
	Found ExistingDocument
}

// ExistingDocument describes what was stored under the ID of an imported document.
type ExistingDocument uint8

// The values of ExistingDocument.
const (
	FoundNothing           ExistingDocument = iota
	FoundSame                               // the same document; nothing was written
	FoundOtherVersion                       // another version of the document
	FoundInOtherCollection                  // a document in another collection
)

// Run implements Command. bundle.Store.Restore writes nothing if the stored document is identical,
// so an unchanged etag afterwards means FoundSame. A document in conflict has no etag to compare,
// and stays FoundOtherVersion.
func (c *Restore) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	if older, err := c.isOlderHiLo(tx, store); err != nil || older {
		return err
	}
	existing, err := c.findExisting(tx, store)
	if err != nil {
		return err
	}
	if c.Missing, err = store.Restore(tx, c.In); err != nil || c.Found != FoundOtherVersion || existing.Etag == 0 {
		return err
	}
	current, _, err := store.Get(tx, c.In.Put.ID)
	if current.Etag == existing.Etag {
		c.Found = FoundSame
	}
	return err
}

// DryRun checks the schema and sets Found, without writing. It compares the fields and the metadata
// of the documents, not their extensions.
func (c *Restore) DryRun(ctx context.Context, tx storage.Tx, store *bundle.Store) error {
	existing, err := c.findExisting(tx, store)
	if err != nil {
		return err
	}
	if c.Found == FoundOtherVersion && existing.Etag != 0 && bytes.Equal(existing.Data, c.In.Put.Data) {
		c.Found = FoundSame
		if !c.In.SkipAttachments && existing.LastModified.Equal(c.In.Put.Restore.At) {
			return nil // Run would neither write nor validate it.
		}
	}
	_, err = store.Validate(ctx, c.In.Put.ID, c.In.Put.Data)
	return err
}

// findExisting sets Found, assuming that any existing document differs from the imported one. It
// returns the existing document, unless that is in conflict.
func (c *Restore) findExisting(tx storage.Tx, store *bundle.Store) (docstore.Document, error) {
	if c.Found = FoundNothing; !c.Compare {
		return docstore.Document{}, nil
	}
	existing, ok, err := store.Get(tx, c.In.Put.ID)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		c.Found = FoundOtherVersion
		return docstore.Document{}, nil
	}
	if err != nil || !ok {
		return existing, err
	}
	importedCollection, _ := c.In.Put.Data.Root().Path("@metadata.@collection")
	switch collection := cmp.Or(importedCollection.Str(), docstore.EmptyCollection); {
	case c.RejectIDCollisions && existing.ID != c.In.Put.ID:
		// The IDs differ only in case. In the source of the import, they may be two different keys.
		return existing, &docstore.InvalidIDError{
			ID: c.In.Put.ID, Reason: "IDs are case-insensitive, and " + strconv.Quote(existing.ID) +
				" already exists; take the IDs from another field",
		}
	case strings.EqualFold(existing.Collection, collection):
		c.Found = FoundOtherVersion
	case c.RejectIDCollisions && existing.Collection != docstore.EmptyCollection:
		return existing, &docstore.CollectionMismatchError{ID: existing.ID, Existing: existing.Collection, Given: collection}
	case existing.Collection == docstore.EmptyCollection: // the document only gains the collection that it lacked
		c.Found = FoundOtherVersion
	default:
		c.Found = FoundInOtherCollection
	}
	return existing, nil
}

// isOlderHiLo reports whether the imported document is a HiLo document whose field Max, the highest
// number that has been issued, does not exceed Max in the stored document. Such a document must be
// skipped, so that no ID is issued twice.
func (c *Restore) isOlderHiLo(tx *storage.WriteTx, store *bundle.Store) (bool, error) {
	if collection, _ := c.In.Put.Data.Root().Path("@metadata.@collection"); collection.Str() != docpolicy.HiLoCollection {
		return false, nil
	}
	existing, ok, err := store.Get(tx, c.In.Put.ID)
	if err != nil || !ok {
		return false, err
	}
	storedMax, _ := existing.Data.Root().Field("Max")
	importedMax, _ := c.In.Put.Data.Root().Field("Max")
	a, ok1 := storedMax.Int64()
	b, ok2 := importedMax.Int64()
	return ok1 && ok2 && a >= b, nil
}

// SizeBytes implements Command.
func (c *Restore) SizeBytes() int { return len(c.In.Put.Data) }

// Traits implements Command.
func (c *Restore) Traits() Traits { return Ordinary }

// RestoreRevision stores an imported revision.
type RestoreRevision struct {
	In       docstore.RestoredRevision
	Contents bundle.ContentLookup
	Stored   bool // false if the revision already existed
	// Missing is as in Restore.
	Missing []bundle.Attachment
}

// Run implements Command.
func (c *RestoreRevision) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Stored, c.Missing, err = store.RestoreRevision(tx, c.In, c.Contents)
	return err
}

// SizeBytes implements Command.
func (c *RestoreRevision) SizeBytes() int { return len(c.In.Data) }

// Traits implements Command.
func (c *RestoreRevision) Traits() Traits { return Ordinary }

// RestoreVersion adds an imported version of a document that was in conflict.
type RestoreVersion struct{ In docstore.Version }

// Run implements Command.
func (c *RestoreVersion) Run(tx *storage.WriteTx, store *bundle.Store) error {
	_, err := store.RestoreVersion(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *RestoreVersion) SizeBytes() int { return len(c.In.Data) }

// Traits implements Command.
func (c *RestoreVersion) Traits() Traits { return Ordinary }

// restoredExtension is the part that the commands for imported counters and time series share.
type restoredExtension struct{ isFromBackup bool }

// SetFromBackup makes the document keep its change vector and flags too, as a restore requires.
func (e *restoredExtension) SetFromBackup() { e.isFromBackup = true }

func (e *restoredExtension) source() version.Source {
	if e.isFromBackup {
		return version.RestoredExtension
	}
	return version.ImportedExtension
}

// RestoreCounters sets counters to their imported values. The document keeps its last-modified
// time.
type RestoreCounters struct {
	restoredExtension
	ID         string
	Ops        []counter.Op
	InConflict bool // the document is in conflict, so nothing was written
}

// Run implements Command.
func (c *RestoreCounters) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	_, err = store.ChangeCountersAs(tx, c.source(), c.ID, c.Ops)
	c.InConflict, err = splitInConflict(err)
	return err
}

// splitInConflict returns true and no error if err is a *docstore.InConflictError. Otherwise it
// returns false and err.
func splitInConflict(err error) (bool, error) {
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return true, nil
	}
	return false, err
}

// SizeBytes implements Command.
func (c *RestoreCounters) SizeBytes() int { return (&ChangeCounters{ID: c.ID, Ops: c.Ops}).SizeBytes() }

// Traits implements Command.
func (c *RestoreCounters) Traits() Traits { return Ordinary }

// RestoreSeries writes imported time series entries. The entries are in the source's stored form,
// so in an incremental series they are merged instead of being added as increments. The document
// keeps its last-modified time.
type RestoreSeries struct {
	restoredExtension
	ID, Name   string
	Entries    []timeseries.Entry
	InConflict bool // the document is in conflict, so nothing was written
}

// Run implements Command.
func (c *RestoreSeries) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.InConflict, err = splitInConflict(store.RestoreSeries(tx, c.source(), c.ID, c.Name, c.Entries))
	return err
}

// SizeBytes implements Command.
func (c *RestoreSeries) SizeBytes() int {
	return (&ChangeSeries{In: bundle.SeriesChange{ID: c.ID, Name: c.Name, Appends: c.Entries}}).SizeBytes()
}

// Traits implements Command.
func (c *RestoreSeries) Traits() Traits { return Ordinary }

// RestoreDeletedRange deletes a time series range that was deleted in the source of the import. The
// document keeps its last-modified time.
type RestoreDeletedRange struct {
	restoredExtension
	ID, Name   string
	Range      bundle.SeriesRange
	InConflict bool // the document is in conflict, so nothing was deleted
}

// Run implements Command.
func (c *RestoreDeletedRange) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.InConflict, err = splitInConflict(store.RestoreDeletedRange(tx, c.source(), c.ID, c.Name, c.Range))
	return err
}

// SizeBytes implements Command.
func (c *RestoreDeletedRange) SizeBytes() int { return len(c.ID) + len(c.Name) }

// Traits implements Command.
func (c *RestoreDeletedRange) Traits() Traits { return FreesSpace }
