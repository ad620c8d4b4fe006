package transfer

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// In a dump, counters and time series follow the documents as separate items. If a document is
// excluded or rejected, they must be skipped too, or they would change whichever document the
// target database has under that ID.

// skippedDocuments is a set of document IDs. The zero value is empty.
type skippedDocuments struct {
	keys       map[uint64]struct{}
	overflowed bool
}

func (s *skippedDocuments) add(id string) {
	if s.keys == nil {
		s.keys = map[uint64]struct{}{}
	}
	key := idKey(id)
	if _, ok := s.keys[key]; ok || len(s.keys) < skippedDocumentsMax {
		s.keys[key] = struct{}{}
	} else {
		s.overflowed = true
	}
}

func (s *skippedDocuments) isEmpty() bool { return len(s.keys) == 0 }

// contains reports whether id was added. It fails if an overflow has made the answer unknown.
func (s *skippedDocuments) contains(id string) (bool, error) {
	if _, ok := s.keys[idKey(id)]; ok || !s.overflowed {
		return ok, nil
	}
	return false, &dump.TooLargeError{What: "skipped documents in one dump (transfer some collections at a time)", Max: skippedDocumentsMax}
}

const extensionFlags = docstore.HasCounters | docstore.HasTimeSeries

func isExtension(kind dump.Kind) bool {
	return kind == dump.CounterGroups || kind == dump.TimeSeries || kind == dump.TimeSeriesDeletedRanges
}

func hasExtensions(doc jsondoc.Doc) bool {
	return docstore.ParseFlags(stringField(doc.Root(), "@metadata.@flags"))&extensionFlags != 0
}

// hasRejectedOwner reports whether e is an extension or a conflicting version of a rejected document.
func (c *committer) hasRejectedOwner(e *entry) (bool, error) {
	if c.rejected.isEmpty() || !isExtension(e.kind) && e.kind != dump.Conflicts {
		return false, nil
	}
	return c.rejected.contains(e.id)
}

// recordRejection remembers e, which has a problem, if it is a document of a dump.
func (c *committer) recordRejection(e *entry) {
	if e.kind == dump.Documents && e.id != "" && c.isDump {
		c.rejected.add(e.id)
	}
}

// exclude skips an item for the given reason. A filter can exclude any number of documents, so only
// those are remembered that have extensions in the dump or in the database.
func (imp *importer) exclude(item *dump.Item, reason string) error {
	imp.batch.exclude(item.Kind, reason)
	appliesToEachItem := reason == dump.ExcludedKind || reason == dump.ExcludedCollection
	if item.Kind != dump.Documents || appliesToEachItem || imp.file.Format() != dump.Dump || imp.restore != nil {
		return nil
	}
	id := stringField(item.Doc.Root(), "@metadata.@id")
	if hasExtensions(item.Doc) {
		imp.excluded.add(id)
		return nil
	}
	if imp.db == nil {
		return nil
	}
	return imp.db.View(func(tx *storage.ReadTx) error {
		stored, _, err := imp.db.Store().Get(tx, id)
		if stored.Flags&extensionFlags != 0 {
			imp.excluded.add(id)
		}
		if isItemFault(err) { // The ID is invalid or in conflict, so its extensions cannot change.
			return nil
		}
		return err
	})
}

// recallDocument finds out whether the import that is being resumed has skipped a document. It
// applies the options again. Rejections depend on the schemas of that time, so if the marker says
// that there may have been any, it looks for the document in the database.
//
// It must be called before the committer receives its first batch.
func (imp *importer) recallDocument(ctx context.Context, item *dump.Item) error {
	var e entry
	item.Attachments = nil // They must not be uploaded again.
	err := imp.prepare(ctx, item, &e)
	isStored := err == nil
	if cmd, ok := e.command.(*database.Restore); ok && imp.options.ResumeCompleteness == Incomplete {
		isStored, err = imp.isStored(cmd)
	}
	if !isStored {
		imp.committer.recordRejection(&e)
	}
	return err
}

// isStored reports whether the database accepts the document of cmd, and has that version of it.
func (imp *importer) isStored(cmd *database.Restore) (isStored bool, err error) {
	err = imp.db.View(func(tx *storage.ReadTx) error {
		if err := cmd.DryRun(tx, imp.db.Store()); err != nil {
			return err
		}
		stored, exists, err := imp.db.Store().Get(tx, cmd.In.Put.ID)
		// The conflict can come from the dump, and may lack further versions.
		if _, isStored = errors.AsType[*docstore.InConflictError](err); isStored {
			return nil
		}
		// An import keeps the modification time, even if its script gives a different result each time.
		isStored = cmd.Found == database.FoundSame || exists && stored.LastModified.Equal(cmd.In.Put.Restore.At)
		return err
	})
	return isStored, err
}
