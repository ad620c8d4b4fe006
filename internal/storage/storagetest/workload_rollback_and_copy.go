package storagetest

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// RollBack makes random changes, determined by seed, in a transaction that it rolls back. The
// workload's expected state does not change.
func (w *Workload) RollBack(env *storage.Env, seed uint64) error {
	random := rand.New(rand.NewPCG(w.seed, ^seed))
	scratch := &Workload{tree: maps.Clone(w.tree), fixed: maps.Clone(w.fixed), rows: maps.Clone(w.rows)}
	tx, err := env.Write()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	for range 1 + random.IntN(12) {
		if err := scratch.change(tx, random); err != nil {
			return fmt.Errorf("a transaction to be rolled back: %w", err)
		}
	}
	return nil
}

// Parts returns a storage.Part for each structure that a workload writes, for use with
// storage.Copy.
func Parts() []storage.Part {
	return []storage.Part{
		storage.TreePart(treeName), storage.FixedTreePart(fixedName), storage.TreePart(tempName),
		&rowsPart{}, &unindexedRowsPart{},
	}
}

// ReloadRowIDs updates the workload's row IDs after its environment was compacted, which changes
// them.
func (w *Workload) ReloadRowIDs(env *storage.Env) error {
	return env.View(func(tx *storage.ReadTx) error {
		index, _ := tx.Tree(indexName)
		for name, r := range w.rows {
			id, found, err := index.Get([]byte(name))
			if err := requireFound(found, err); err != nil {
				return err
			}
			w.rows[name] = indexedRow{section.RowID(binary.BigEndian.Uint64(id)), r.text}
		}
		return nil
	})
}

// rowsPart copies the rows in index order, and rebuilds the index with their new IDs.
type rowsPart struct {
	last []byte // the last key copied; nil before the first
}

// Names returns the names of the index and its rows.
func (*rowsPart) Names() []string { return []string{indexName, rowsName} }

// Entries returns the number of index entries.
func (*rowsPart) Entries(from storage.Tx) uint64 {
	tree, _ := from.Tree(indexName)
	return tree.Entries()
}

// Copy copies rows until the batch is full.
func (p *rowsPart) Copy(b *storage.Batch) (done bool, err error) {
	toIndex, err := b.To.WriteTree(indexName)
	if err != nil {
		return false, err
	}
	toRows, err := b.To.WriteSections(rowsName)
	if err != nil {
		return false, err
	}
	index, _ := b.From.Tree(indexName)
	rows, _ := b.From.Sections(rowsName)
	c := index.Cursor()
	for ok := p.resume(&c, index.Entries()); ok; ok = c.Next() {
		text, err := rows.Get(section.RowID(binary.BigEndian.Uint64(c.Value())))
		if err != nil {
			return false, err
		}
		id, err := toRows.Insert(text)
		if err != nil {
			return false, err
		}
		if err := toIndex.Put(c.Key(), binary.BigEndian.AppendUint64(nil, uint64(id))); err != nil {
			return false, err
		}
		b.Count()
		if b.Full() {
			p.last = append(p.last[:0], c.Key()...)
			return false, nil
		}
	}
	return true, c.Err()
}

// cursor is the part of btree.Cursor that resume needs.
type cursor interface {
	First() bool
	Seek(key []byte) bool
	Next() bool
}

// resume positions c on the first entry that has not been copied yet, and reports whether there is
// one.
func (p *rowsPart) resume(c cursor, entries uint64) bool {
	if entries == 0 {
		return false // the index may not even exist
	}
	if p.last == nil {
		return c.First()
	}
	return c.Seek(p.last) && c.Next()
}

// unindexedRowsPart handles the temporary rows, which no index refers to. Since they cannot be
// looked up, it inserts the same number of placeholder rows instead of copying them. That suffices,
// because the digest ignores these rows.
type unindexedRowsPart struct{ copied uint64 }

// Names returns the name of the temporary rows.
func (*unindexedRowsPart) Names() []string { return []string{tempRowsName} }

// Entries returns the number of temporary rows.
func (*unindexedRowsPart) Entries(from storage.Tx) uint64 {
	rows, _ := from.Sections(tempRowsName)
	return rows.State().Rows
}

// Copy inserts placeholder rows until the batch is full.
func (p *unindexedRowsPart) Copy(b *storage.Batch) (done bool, err error) {
	rows, err := b.To.WriteSections(tempRowsName)
	for total := p.Entries(b.From); err == nil && p.copied < total; p.copied++ {
		if b.Full() {
			return false, nil
		}
		_, err = rows.Insert([]byte("a row"))
		b.Count()
	}
	return true, err
}
