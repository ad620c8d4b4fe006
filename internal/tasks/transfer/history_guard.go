package transfer

import (
	"errors"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// historyGuard protects the revisions of documents that an import does not replace. A dump has the
// revisions of deleted documents too. They would become the newest revisions of a live document with
// the same ID, and the retention policy would then purge that document's own.
type historyGuard struct {
	db     *database.DB // nil if there is nothing to protect
	inDump idSet
}

// startHistoryGuard enables the guard, unless the database is empty or the import applies deletions.
func (imp *importer) startHistoryGuard() error {
	kinds := imp.filter.Kinds
	mergesHistories := kinds.Has(dump.Documents) && kinds.Has(dump.RevisionDocuments) && !kinds.Has(dump.Tombstones)
	if !mergesHistories || imp.db == nil || imp.restore != nil || imp.file.Format() != dump.Dump {
		return nil
	}
	return imp.db.View(func(tx *storage.ReadTx) error {
		stats, err := imp.db.Store().Stats(tx)
		if stats.Documents > 0 {
			imp.history.db = imp.db
		}
		return err
	})
}

// observe remembers item if it is a document.
func (g *historyGuard) observe(item *dump.Item) {
	if g.db != nil && item.Kind == dump.Documents {
		g.inDump.add(stringField(item.Doc.Root(), "@metadata.@id"))
	}
}

// protects reports whether the database has a document that the dump lacks. A dump without any
// documents is meant to add revisions to existing ones.
func (g *historyGuard) protects(id string) (exists bool, err error) {
	if g.inDump.isEmpty() || g.inDump.overflowed {
		return false, nil
	}
	if ok, err := g.inDump.contains(id); ok || err != nil {
		return false, err
	}
	err = g.db.View(func(tx *storage.ReadTx) (err error) {
		_, exists, err = g.db.Store().Get(tx, id)
		return err
	})
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return true, nil
	}
	return exists, err
}
