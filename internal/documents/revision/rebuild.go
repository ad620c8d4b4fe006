package revision

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Earlier releases store revisions without keys. They may also write a database again after this one
// has, until the cluster version is raised. In both cases the order is rebuilt from the rows.

// NeedsRebuild reports whether the order does not match the rows. If another release has added a
// revision that still exists, the last one has no entry. If it has only removed some, the counts differ.
func (s *Store) NeedsRebuild(tx storage.Tx) (bool, error) {
	if next, err := lookup(tx, keysTree, []byte(rebuildKey)); err != nil || next != nil || !s.isIndexed(tx) {
		return true, err
	}
	last, found, err := first(checkedRows(s.revisions.Descend(tx, etagIndex, appendEtag(nil, math.MaxInt64)), nil))
	if !found {
		return false, err
	}
	has, err := hasEntry(tx, &last)
	return !has, err
}

func hasEntry(tx storage.Tx, row *table.Row) (bool, error) {
	encoded, err := entryOfRow(tx, row)
	tree, ok := tx.Tree(orderTree)
	if err != nil || !ok {
		return false, err
	}
	_, found, err := tree.Get(encoded)
	return found, err
}

// A Rebuilder gives keys to all revisions, in a series of transactions between which nothing else
// writes. It stores its position, so that another Rebuilder can continue after a crash.
type Rebuilder struct {
	store        *Store
	isReplicated bool
	hasRestarted bool
	prefix       []byte    // the current document
	remaining    []unkeyed // its revisions that have no entries yet
}

// NewRebuilder returns a Rebuilder. A database that has had no peers keeps its stored order. Otherwise
// isReplicated must be true, and the keys are derived from the rows alone, so that all replicas agree.
func (s *Store) NewRebuilder(isReplicated bool) *Rebuilder {
	return &Rebuilder{store: s, isReplicated: isReplicated}
}

// Step handles up to limit revisions. The caller repeats it until Store.NeedsRebuild returns false.
// After an error or a rollback, b must not be used again.
func (b *Rebuilder) Step(tx *storage.WriteTx, limit int) error {
	for range limit {
		if len(b.remaining) == 0 {
			if err := b.loadNextHistory(tx); err != nil {
				return err
			}
		}
		if b.prefix == nil {
			return deleteFromTree(tx, keysTree, []byte(rebuildKey))
		}
		if err := b.addEntry(tx, &b.remaining[0]); err != nil {
			return err
		}
		b.remaining = b.remaining[1:]
	}
	return putInTree(tx, keysTree, []byte(rebuildKey), b.prefix)
}

// loadNextHistory derives the keys of the next document. It sets b.prefix to nil if there is none.
func (b *Rebuilder) loadNextHistory(tx *storage.WriteTx) (err error) {
	from := rowKey(b.prefix, math.MaxInt64)
	if b.prefix == nil {
		if from, err = lookup(tx, keysTree, []byte(rebuildKey)); err == nil && from == nil {
			err = b.restart(tx)
		}
		if err != nil {
			return err
		}
	}
	row, found, err := first(b.store.revisions.Ascend(tx, "", from))
	if b.prefix = nil; !found {
		return err
	}
	b.prefix = bytes.Clone(row.Field(docrow.FieldKey))
	b.remaining, err = b.store.deriveKeys(tx, b.prefix, b.isReplicated)
	return err
}

// restart begins a pass over all revisions. Only a damaged table can need a second one.
func (b *Rebuilder) restart(tx *storage.WriteTx) error {
	if b.hasRestarted {
		return &docrow.CorruptError{Where: revisionsTable, Reason: "its indexes do not list the same rows"}
	}
	b.hasRestarted = true
	return DropOrder(tx)
}

func (b *Rebuilder) addEntry(tx *storage.WriteTx, r *unkeyed) error {
	row, err := b.store.indexedRow(tx, b.prefix, r.etag)
	if err != nil {
		return err
	}
	if has, err := hasEntry(tx, &row); has || err != nil {
		return err
	}
	encoded := appendEntry(nil, b.prefix, r.entry, flagsOf(&row), row.Field(docrow.FieldVector))
	return putEntry(tx, encoded, r.key == KeyAt(r.ticks))
}

// DropOrder deletes all keys, which leaves the revisions as an earlier release stores them.
func DropOrder(tx *storage.WriteTx) error {
	for _, name := range [...]string{orderTree, keysTree} {
		if _, exists := tx.Tree(name); exists {
			if err := tx.Drop(name); err != nil {
				return err
			}
		}
	}
	return nil
}

// unkeyed is a revision whose key is being derived.
type unkeyed struct {
	entry
	lineage
	ticks      int64
	writeCount int64 // the sum of the etags in the change vector, which is higher in a descendant
}

func (s *Store) deriveKeys(tx storage.Tx, prefix []byte, isReplicated bool) ([]unkeyed, error) {
	var history []unkeyed
	var previous Key
	for row, err := range s.storedRows(tx, prefix) {
		if err != nil {
			return nil, err
		}
		r := unkeyed{ticks: docrow.Ticks(&row)}
		r.entry = entry{key: KeyAt(r.ticks).After(previous), etag: docrow.Etag(&row)}
		if isReplicated {
			r.lineage = lineageOf(&row)
			r.writeCount = r.vector.Version().Sum()
		} else {
			previous = r.key
		}
		history = append(history, r)
	}
	if !isReplicated {
		return history, nil
	}
	raiseDescendants(history)
	return history, s.raiseWinner(tx, prefix, history)
}

// raiseDescendants raises each key above the keys of the revision's ancestors.
func raiseDescendants(history []unkeyed) {
	slices.SortFunc(history, func(a, b unkeyed) int {
		if c := cmp.Or(cmp.Compare(a.writeCount, b.writeCount), cmp.Compare(a.ticks, b.ticks)); c != 0 || a.isDelete == b.isDelete {
			return c
		}
		if a.isDelete {
			return -1
		}
		return 1
	})
	for i := range history {
		r := &history[i]
		for _, other := range history[max(0, i-relativesMax):i] {
			if other.key.Compare(r.key) >= 0 && other.isAncestorOf(r.lineage) {
				r.key = r.key.After(other.key)
			}
		}
	}
}

// raiseWinner makes the revision that matches the document, or its deletion, the newest one, unless
// another descends from it. The times do not show it if it was imported, or won against a later write.
func (s *Store) raiseWinner(tx storage.Tx, prefix []byte, history []unkeyed) error {
	if isInConflict, err := s.documents.IsInConflict(tx, lowerID(prefix)); isInConflict || err != nil {
		return err
	}
	head, found, err := s.documents.HeadRow(tx, lowerID(prefix))
	if err != nil {
		return err
	}
	isLive := found && head.Kind() == docrow.DocumentKind
	slices.SortFunc(history, func(a, b unkeyed) int { return b.key.Compare(a.key) })
	i := slices.IndexFunc(history, func(r unkeyed) bool {
		if !isLive {
			return r.isDelete
		}
		return !r.isDelete && r.ticks == docrow.Ticks(&head) && changevector.IncludesWrites(vectorOf(&head), r.vector)
	})
	if i > 0 && !slices.ContainsFunc(history[:i], func(r unkeyed) bool { return history[i].isAncestorOf(r.lineage) }) {
		history[i].key = history[i].key.After(history[0].key)
	}
	return nil
}
