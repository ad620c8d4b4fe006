package transfer

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// extensionGuard protects the documents that an import does not replace from the extensions of other
// documents with the same IDs. A dump can have such extensions for two reasons:
//
//   - It has the revisions of deleted documents. They would become the newest revisions of the
//     existing document, and the retention policy would then purge that document's own revisions.
//   - One of its documents is too damaged to read its ID. Any counter, time series, revision or
//     conflicting version without a known document may then belong to the damaged one.
//
// If the import applies a tombstone to the existing document, the revisions do belong to it.
// Tombstones follow the revisions in a dump, so these revisions are deferred until then. Meanwhile the
// marker stays before the first of them, so that a resumed import reads them again.
//
// The reading goroutine owns the guard.
type extensionGuard struct {
	db    *database.DB // nil if there is nothing to protect
	file  *dump.Reader
	kinds dump.Kinds // the kinds of items that the import selects
	// listed holds the IDs of the dump's documents and tombstones, unless the options exclude them.
	listed          idSet
	hasUnreadableID bool
	deferred        map[uint64][]entry // revisions by idKey, oldest first
	deferredBytes   int
	deferredMark    dump.Mark // the marker before the deferred revisions, if there are any
}

// newExtensionGuard returns the guard of an import. The guard is active only if the import reads
// the documents of a dump into a database that is not empty. An import of extensions alone is meant
// to add them to existing documents.
func newExtensionGuard(imp *importer) (*extensionGuard, error) {
	g := &extensionGuard{file: imp.file, kinds: imp.filter.Kinds}
	if !g.kinds.Has(dump.Documents) || imp.db == nil || imp.restore != nil || imp.file.Format() != dump.Dump {
		return g, nil
	}
	err := imp.db.View(func(tx *storage.ReadTx) error {
		stats, err := imp.db.Store().Stats(tx)
		if stats.Documents > 0 {
			g.db = imp.db
		}
		return err
	})
	return g, err
}

// check inspects a prepared entry before it is added to b, and may skip it, defer it or reject it.
// For a tombstone, it adds the deferred revisions of that document to b.
func (g *extensionGuard) check(b *batch, item *dump.Item, e *entry) error {
	switch {
	case g.db == nil || e.command == nil && e.problem == nil:
	case e.kind == dump.Documents && e.id == "":
		g.hasUnreadableID = true
	case e.kind == dump.Documents:
		g.listed.add(e.id)
	case e.problem != nil:
	case e.kind == dump.Tombstones:
		g.listed.add(e.id)
		g.releaseRevisions(b, e.id)
	case g.mayBelongToOtherDocument(e.kind):
		if err := g.checkExtension(b, e); err != nil && !e.setProblem(item, err) {
			return err
		}
	}
	return nil
}

// mayBelongToOtherDocument reports whether the guard must check an item of the given kind. A dump
// without a list of documents is meant to add revisions to existing ones.
func (g *extensionGuard) mayBelongToOtherDocument(kind dump.Kind) bool {
	if kind == dump.RevisionDocuments {
		return g.file.HasMember(dump.Documents)
	}
	return g.hasUnreadableID && (isDependent(kind) || kind == dump.Conflicts)
}

// checkExtension cancels the command of e if it would change a document that the dump does not
// list.
func (g *extensionGuard) checkExtension(b *batch, e *entry) error {
	isListed, overflowErr := g.listed.contains(e.id)
	if isListed {
		return nil
	}
	switch exists, err := g.exists(e.id); {
	case err != nil:
		return err
	case !exists:
		if e.kind == dump.Conflicts { // It creates the document, to which further versions belong.
			g.listed.add(e.id)
		}
		return nil
	case overflowErr != nil:
		return fmt.Errorf("cannot check that the item belongs to the existing document: %w; "+
			"to import it anyway, omit the item type Documents", overflowErr)
	case e.kind == dump.RevisionDocuments && g.kinds.Has(dump.Tombstones):
		return g.deferRevision(e)
	}
	g.skip(b, e)
	return nil
}

func (g *extensionGuard) exists(id string) (exists bool, err error) {
	err = g.db.View(func(tx *storage.ReadTx) (err error) {
		_, exists, err = g.db.Store().GetWithoutBody(tx, id)
		return err
	})
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return true, nil
	}
	return exists, err
}

// skip cancels the command of e, and reports the reason in b.
func (g *extensionGuard) skip(b *batch, e *entry) {
	e.command = nil
	if !g.hasUnreadableID {
		b.exclude(e.kind, excludedHistory)
		return
	}
	b.counts[e.kind].SkippedCount++
	b.omitOnce("%s of %q were skipped, as they may belong to a document whose ID is unreadable", e.kind, e.id)
}

// deferRevision takes over the command of e until the tombstone of its document is read.
func (g *extensionGuard) deferRevision(e *entry) error {
	if g.deferredBytes+e.sizeBytes() > deferredBytesMax {
		return &dump.TooLargeError{
			What: "bytes of revisions that wait for the tombstones of existing documents " +
				"(import the item type Tombstones alone first, or omit it)",
			Max: deferredBytesMax,
		}
	}
	if len(g.deferred) == 0 {
		g.deferred = map[uint64][]entry{}
		g.deferredMark = e.startMark
	}
	key := idKey(e.id)
	g.deferred[key] = append(g.deferred[key], *e)
	g.deferredBytes += e.sizeBytes()
	e.command = nil
	return nil
}

// releaseRevisions adds the deferred revisions of a document to b.
func (g *extensionGuard) releaseRevisions(b *batch, id string) {
	key := idKey(id)
	for _, revision := range g.deferred[key] {
		g.deferredBytes -= revision.sizeBytes()
		b.add(&revision)
	}
	delete(g.deferred, key)
}

// resumeMark returns the marker from which an import can resume, once all entries so far are written.
func (g *extensionGuard) resumeMark() dump.Mark {
	if len(g.deferred) > 0 {
		return g.deferredMark
	}
	return g.file.Mark()
}

// skipDeferredRevisions skips the revisions for which the dump has no tombstone.
func (g *extensionGuard) skipDeferredRevisions(b *batch) {
	for _, key := range slices.Sorted(maps.Keys(g.deferred)) {
		for _, e := range g.deferred[key] {
			g.skip(b, &e)
		}
	}
	if len(g.deferred) > 0 {
		b.mark = g.file.Mark()
	}
}
