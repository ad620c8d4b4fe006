package transfer

import (
	"bytes"
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// In a dump, the dependents of a document (its counters, time series and revisions) follow as
// separate items. If the document is excluded or rejected, they must be skipped too, or they would
// change whichever document the target database has under that ID.

// containsOwner reports whether item is a dependent of a document in the set.
func (s *idSet) containsOwner(kind dump.Kind, item jsondoc.Doc) (bool, error) {
	switch {
	case s.isEmpty() || !isDependent(kind):
		return false, nil
	case kind == dump.RevisionDocuments:
		return s.contains(stringField(item.Root(), "@metadata.@id"))
	}
	return s.contains(stringField(item.Root(), "Id"))
}

const dependentFlags = docstore.HasCounters | docstore.HasTimeSeries | docstore.HasRevisions

func isDependent(kind dump.Kind) bool {
	return kind == dump.CounterGroups || kind == dump.TimeSeries || kind == dump.TimeSeriesDeletedRanges || kind == dump.RevisionDocuments
}

func hasDependents(doc jsondoc.Doc) bool {
	return docstore.ParseFlags(stringField(doc.Root(), "@metadata.@flags"))&dependentFlags != 0
}

// hasRejectedOwner reports whether e is a dependent or a conflicting version of a rejected document.
func (c *committer) hasRejectedOwner(e *entry) (bool, error) {
	if c.rejected.isEmpty() || !isDependent(e.kind) && e.kind != dump.Conflicts {
		return false, nil
	}
	return c.rejected.contains(e.id)
}

// skipOrphan counts an item of a rejected document. It reports the items of each kind only once.
func (c *committer) skipOrphan(e *entry) {
	c.tally.counts[e.kind].SkippedCount++
	c.tally.omitOnce("%s of %q were skipped, as the document was rejected or has changed since it was imported", e.kind, e.id)
}

// recordRejection remembers e, which has a problem, if it is a document of a dump.
func (c *committer) recordRejection(e *entry) {
	if e.kind == dump.Documents && e.id != "" && c.isDump {
		c.rejected.add(e.id)
	}
}

// exclude skips an item for the given reason. A filter can exclude any number of documents, so only
// those are remembered that have dependents in the dump or in the database.
func (imp *importer) exclude(item *dump.Item, reason string) error {
	imp.batch.exclude(item.Kind, reason)
	appliesToEachItem := reason == dump.ExcludedKind || reason == dump.ExcludedCollection
	if item.Kind != dump.Documents || appliesToEachItem || imp.file.Format() != dump.Dump || imp.restore != nil {
		return nil
	}
	id := stringField(item.Doc.Root(), "@metadata.@id")
	if hasDependents(item.Doc) {
		imp.excluded.add(id)
		return nil
	}
	if imp.db == nil {
		return nil
	}
	return imp.db.View(func(tx *storage.ReadTx) error {
		stored, _, err := imp.db.Store().GetWithoutBody(tx, id)
		if stored.Flags&dependentFlags != 0 || isItemFault(err) { // A document in conflict has unknown flags.
			imp.excluded.add(id)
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
func (imp *importer) recallDocument(ctx context.Context, item *dump.Item, e *entry) error {
	item.Attachments = nil // They must not be uploaded again.
	err := imp.prepare(ctx, item, e)
	isStored := err == nil
	if cmd, ok := e.command.(*database.Restore); ok && imp.options.ResumeCompleteness == Incomplete {
		isStored, err = imp.isStored(ctx, cmd)
	}
	if !isStored {
		imp.committer.recordRejection(e)
	}
	return err
}

// isStored reports whether the database accepts the document of cmd, and has that version of it.
func (imp *importer) isStored(ctx context.Context, cmd *database.Restore) (isStored bool, err error) {
	err = imp.db.ViewContext(ctx, func(tx *storage.ReadTx) error {
		if err := cmd.DryRun(ctx, tx, imp.db.Store()); err != nil {
			return err
		}
		stored, exists, err := imp.db.Store().Get(tx, cmd.In.Put.ID)
		// The conflict can come from the dump, and may lack further versions.
		if _, isStored = errors.AsType[*docstore.InConflictError](err); isStored {
			return nil
		}
		// An import keeps the modification time, even if its script gives a different result each time.
		isStored = exists && cmd.Found != database.FoundInOtherCollection &&
			(stored.LastModified.Equal(cmd.In.Put.Restore.At) || haveSameFields(stored.Data, cmd.In.Put.Data))
		return err
	})
	return isStored, err
}

// haveSameFields compares two documents without their metadata, which archival and refresh change.
func haveSameFields(a, b jsondoc.Doc) bool {
	a, errA := jsondoc.Remove(a, []string{"@metadata"})
	b, errB := jsondoc.Remove(b, []string{"@metadata"})
	return errA == nil && errB == nil && bytes.Equal(a.Text(), b.Text())
}
