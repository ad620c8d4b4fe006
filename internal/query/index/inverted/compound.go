package inverted

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/rankedset"
	"github.com/rookerydb/rookery/internal/storage"
)

// A compound sorts the rows by several fields, like a multicolumn index in PostgreSQL: first by any
// number of equality fields, and then by one sort field. It is a ranked set, whose keys consist of
// one term of each field and the row number. A search can therefore count its matches and read a
// sorted page of them in logarithmic time (compound_search.go).
//
// Compounds are derived from the records, and never change a result. A Tuner creates and drops
// them. See ADR 0142.
type compound struct {
	id compoundID
	// resumeAt is the position at which the backfill continues, and is empty once it is complete.
	// It is droppedState while the keys of a dropped compound are being deleted.
	resumeAt []byte
}

const droppedState = "\xff"

// A compoundID holds the numbers of a compound's fields: the equality fields in ascending order,
// and then the sort field.
type compoundID string

func (id compoundID) with(f *Field) compoundID { return id + compoundID(fieldKey(f.number, nil)) }

func (id compoundID) fieldCount() int { return len(id) / fieldNumberBytes }

func (id compoundID) field(i int) uint16 {
	return binary.BigEndian.Uint16([]byte(id[i*fieldNumberBytes:]))
}

func (id compoundID) hasEquality(f *Field) bool {
	for i := range id.fieldCount() - 1 {
		if id.field(i) == f.number {
			return true
		}
	}
	return false
}

func (id compoundID) treeName() string { return compoundsName + "/" + hex.EncodeToString([]byte(id)) }

func (id compoundID) open(tx storage.Tx) rankedset.Set {
	tree, _ := tx.Tree(id.treeName())
	return rankedset.Open(tree)
}

// apply changes the keys of the compound. Its inserts leave reserveBytes free in each leaf.
func (id compoundID) apply(tx *storage.WriteTx, changes []rankedset.Change, reserveBytes int) error {
	if len(changes) == 0 {
		return nil
	}
	tree, err := tx.WriteTree(id.treeName())
	if err != nil {
		return err
	}
	tree.SetLeafReserve(reserveBytes)
	defer tree.SetLeafReserve(0)
	return rankedset.Apply(tree, changes)
}

func (id compoundID) saveState(tx *storage.WriteTx, state []byte) error {
	compounds, err := tx.WriteTree(compoundsName)
	if err != nil {
		return err
	}
	return compounds.Put([]byte(id), state)
}

// deleteKeys drops the compound, and deletes up to keysMax of its keys. A large tree has more pages
// than one transaction can read.
func (id compoundID) deleteKeys(tx *storage.WriteTx, keysMax int) error {
	if view, _ := tx.Tree(id.treeName()); int(view.Entries()) <= keysMax {
		compounds, err := tx.WriteTree(compoundsName)
		if err == nil {
			_, err = compounds.Delete([]byte(id))
		}
		return errors.Join(err, tx.Drop(id.treeName()))
	}
	tree, err := tx.WriteTree(id.treeName())
	for ; keysMax > 0 && err == nil; keysMax-- {
		cursor := tree.View().Cursor()
		if !cursor.Last() {
			return cmp.Or[error](cursor.Err(), &FormatError{What: "compound", Reason: "it lacks keys"})
		}
		_, err = tree.Delete(bytes.Clone(cursor.Key()))
	}
	return errors.Join(err, id.saveState(tx, []byte(droppedState)))
}

// appendKeys appends the keys of a row to changes. A row has a key for each combination of its
// values in the equality fields. If it has too many, or no single short value to sort by, it gets
// one key with markUnsupported instead, which keeps searches from using the compound.
func (id compoundID) appendKeys(changes []rankedset.Change, row uint32, r *record) ([]rankedset.Change, error) {
	const typicalKeyBytes = 64
	keys := [][]byte{make([]byte, 0, typicalKeyBytes)}
	var buf [8][]byte
	for i := range id.fieldCount() {
		terms, err := r.appendFirstTerms(buf[:0], id.field(i), compoundKeysMax+1)
		if err != nil {
			return nil, err
		}
		isSortField := i == id.fieldCount()-1
		if isSortField && (len(terms) == 0 || len(terms) == 1 && terms[0][0] == markEmpty) {
			terms = append(terms[:0], []byte{markNull})
		}
		if len(keys)*len(terms) > compoundKeysMax || isSortField && (len(terms) > 1 || isLongTerm(terms[0])) {
			keys = [][]byte{{markUnsupported}}
			break
		}
		keys = crossProduct(keys, terms)
	}
	for _, key := range keys {
		changes = append(changes, rankedset.Change{Key: binary.BigEndian.AppendUint32(key, row)})
	}
	return changes, nil
}

// crossProduct returns each key extended by each distinct term. It may modify both arguments.
func crossProduct(keys, terms [][]byte) [][]byte {
	if len(keys) == 1 && len(terms) == 1 {
		keys[0] = appendKeyTerm(keys[0], terms[0])
		return keys
	}
	var product [][]byte
	for _, term := range sortDistinct(terms) {
		for _, key := range keys {
			product = append(product, appendKeyTerm(slices.Clip(key), term))
		}
	}
	return product
}

// sortDistinct sorts terms in place, and returns them without duplicates.
func sortDistinct(terms [][]byte) [][]byte {
	slices.SortFunc(terms, bytes.Compare)
	return slices.CompactFunc(terms, bytes.Equal)
}

// loadCompounds returns all compounds of the index, including incomplete ones.
func loadCompounds(tx storage.Tx) (compounds []compound, err error) {
	tree, _ := tx.Tree(compoundsName)
	cursor := tree.Cursor()
	for ok := cursor.First(); ok; ok = cursor.Next() {
		c := compound{id: compoundID(cursor.Key()), resumeAt: bytes.Clone(cursor.Value())}
		if c.id.fieldCount() == 0 || !c.isComplete() && !c.isDropped() && len(c.resumeAt) <= rowNumberBytes {
			return nil, &FormatError{What: "compound", Reason: "it is truncated"}
		}
		compounds = append(compounds, c)
	}
	return compounds, cursor.Err()
}

func (c *compound) isDropped() bool  { return string(c.resumeAt) == droppedState }
func (c *compound) isComplete() bool { return len(c.resumeAt) == 0 }

// HasCompounds reports whether the index in tx has any compound.
func HasCompounds(tx storage.Tx) bool {
	tree, _ := tx.Tree(compoundsName)
	return tree.Entries() > 0
}

// CompoundInfo describes a compound.
type CompoundInfo struct {
	Fields     []string // the equality fields, and then the sort field
	IsComplete bool
}

// Compounds describes the compounds of the index.
func (r *Reader) Compounds() (infos []CompoundInfo, err error) {
	compounds, err := loadActiveCompounds(r.tx)
	if len(compounds) == 0 {
		return nil, err
	}
	fields, err := r.Fields()
	names := map[uint16]string{}
	for _, f := range fields {
		names[f.number] = f.Name
	}
	for _, c := range compounds {
		info := CompoundInfo{IsComplete: c.isComplete()}
		for i := range c.id.fieldCount() {
			info.Fields = append(info.Fields, names[c.id.field(i)])
		}
		infos = append(infos, info)
	}
	return infos, err
}

// DropCompounds stops the use and maintenance of all compounds, and returns their number. Tuner.Step
// deletes their keys.
func DropCompounds(tx *storage.WriteTx) (dropped int, err error) {
	compounds, err := loadActiveCompounds(tx)
	for _, c := range compounds {
		err = errors.Join(err, c.id.saveState(tx, []byte(droppedState)))
	}
	return len(compounds), err
}

// loadActiveCompounds is like loadCompounds, but omits dropped compounds.
func loadActiveCompounds(tx storage.Tx) ([]compound, error) {
	compounds, err := loadCompounds(tx)
	return slices.DeleteFunc(compounds, func(c compound) bool { return c.isDropped() }), err
}

// diffCompounds collects the changes to the keys of a row. The zero record means that the row does
// not exist.
func (f *flushState) diffCompounds(row uint32, before, after *record) {
	if f.w.tuner != nil {
		f.w.tuner.changes.Add(1)
	}
	for i, c := range f.compounds {
		changes := f.compoundChanges[i]
		start := len(changes)
		if before.id != nil && f.err == nil {
			changes, f.err = c.id.appendKeys(changes, row, before)
		}
		middle := len(changes)
		if after.id != nil && f.err == nil {
			changes, f.err = c.id.appendKeys(changes, row, after)
		}
		if !f.reserveChanges((len(changes) - start) * compoundChangeBytes) {
			return
		}
		for k := start; k < middle; k++ {
			changes[k].Remove = true
		}
		// During the backfill, even unchanged keys are written: the row may have moved to a term
		// that the backfill has passed.
		sameKey := func(a, b rankedset.Change) bool { return bytes.Equal(a.Key, b.Key) }
		if c.isComplete() && slices.EqualFunc(changes[start:middle], changes[middle:], sameKey) {
			changes = changes[:start]
		}
		f.compoundChanges[i] = changes
	}
}

func (f *flushState) writeCompounds(tx *storage.WriteTx) {
	for i, c := range f.compounds {
		if f.reservePages(0) {
			f.err = c.id.apply(tx, f.compoundChanges[i], 0)
		}
	}
	f.compoundChanges = nil
}

// backfill adds the next rowsMax rows to an incomplete compound, and saves its position.
func (c *compound) backfill(tx *storage.WriteTx, source storage.Tx, rowsMax int) error {
	r, err := NewReader(source)
	if err != nil {
		return err
	}
	rows, err := c.nextRows(r, rowsMax)
	if err != nil {
		return err
	}
	slices.Sort(rows)
	changes := make([]rankedset.Change, 0, len(rows))
	err = r.visitRecords(slices.Values(rows), func(row uint32, r *record) (err error) {
		changes, err = c.id.appendKeys(changes, row, r)
		return err
	})
	if err != nil {
		return err
	}
	if err := c.id.apply(tx, changes, leafReserveBytes); err != nil {
		return err
	}
	return c.id.saveState(tx, c.resumeAt)
}

// nextRows returns up to rowsMax rows for the backfill, and advances c.resumeAt, which is a row
// number followed by a key of the terms tree.
//
// The rows without the sort field come first, and then the others in the order of its terms. Each
// step therefore appends to the keys of each equality value. In row order, every step would change
// most pages of the compound.
func (c *compound) nextRows(r *Reader, rowsMax int) (rows []uint32, err error) {
	field := c.id.field(c.id.fieldCount() - 1)
	startRow, startKey := binary.BigEndian.Uint32(c.resumeAt), c.resumeAt[rowNumberBytes:]
	c.resumeAt = nil
	cursor := r.terms.Cursor()
	for pass, prefix := range [][]byte{fieldKey(metaField, metaTerm(markPresent, metaField)), fieldKey(field, nil)} {
		for ok := cursor.Seek(maxKey(prefix, startKey)); ok && bytes.HasPrefix(cursor.Key(), prefix); ok = cursor.Next() {
			key := cursor.Key()
			block := postingBlock{blockNumber(key[len(key)-blockNumberBytes:]), cursor.Value()}
			if pass == 0 {
				if block.rows, err = r.withoutField(block, field); err != nil {
					return nil, err
				}
			}
			isBlockDone := block.yieldRows(func(row uint32, _ error) bool {
				if len(rows) == rowsMax {
					c.resumeAt = append(binary.BigEndian.AppendUint32(nil, row), key...)
					return false
				}
				if row >= startRow || !bytes.Equal(key, startKey) {
					rows = append(rows, row)
				}
				return true
			})
			if !isBlockDone {
				return rows, nil
			}
		}
		if err := cursor.Err(); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// withoutField returns the encoded rows of b that have no value in a field.
func (r *Reader) withoutField(b postingBlock, field uint16) ([]byte, error) {
	stored, _, err := r.terms.Get(appendBlockNumber(fieldKey(metaField, metaTerm(markPresent, field)), b.number))
	var rows, present bitmap
	rows.add(b.rows)
	present.add(stored)
	for i := range rows {
		rows[i] &^= present[i]
	}
	return rows.appendTo(nil), err
}

func maxKey(a, b []byte) []byte { return slices.MaxFunc([][]byte{a, b}, bytes.Compare) }
func minKey(a, b []byte) []byte { return slices.MinFunc([][]byte{a, b}, bytes.Compare) }
