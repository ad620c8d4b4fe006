package vector

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// A Writer changes the vectors of one field in one transaction. The caller must call Flush before it
// commits or creates another Writer, and must discard the transaction after any error.
type Writer struct {
	*Reader
	// AfterWrite, if not nil, is called after each change to a tree. Its error ends the operation.
	AfterWrite func() error

	trees [treeCount]*btree.Tree

	root        *partition                 // nil until the field has had a vector
	dirty       map[partitionNo]*partition // changed partitions other than the root
	dirtyBytes  int
	isRootDirty bool
	underfull   []partitionNo // partitions that have fallen below membersMin

	// Working memory.
	prober       prober
	value        []byte
	point        []float32
	splitMembers []splitMember
	spare        [][]byte // buffers of the partitions that writeDirty has stored
}

// NewWriter returns a Writer for a field.
func NewWriter(tx *storage.WriteTx, field uint16) (w *Writer, err error) {
	w = &Writer{dirty: map[partitionNo]*partition{}}
	for i, name := range treeNames {
		if w.trees[i], err = tx.WriteTree(name); err != nil {
			return nil, err
		}
	}
	if w.Reader, err = NewReader(tx, field); err != nil || w.dimensions == 0 {
		return w, err
	}
	root, err := w.storedPartition(rootNo)
	w.root = &partition{slices.Clone(root.data), root.width}
	w.point = make([]float32, w.width())
	return w, err
}

// add adds vectors to a row that has no codes.
func (w *Writer) add(row uint32, vectors []embedding.Vector) error {
	for i, v := range vectors {
		if w.root == nil {
			w.header = header{vectorType: v.Type, dimensions: v.Dimensions}
			w.root = newPartition(w.width())
			w.point = make([]float32, w.width())
		}
		if err := w.checkShape(v); err != nil {
			return err
		}
		m := newMember(row, i)
		factor := decodeUnit(w.point, v)
		w.value = appendValue(w.value[:0], v, w.point, factor)
		if err := w.writeValue(m, w.value); err != nil {
			return err
		}
		w.vectors++
		rotate(w.point)
		if err := w.insert(m, w.point); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) writeValue(m member, value []byte) error {
	count, size := w.pieces()
	for i := range count {
		if err := w.put(valuesTree, append(w.key(m), byte(i)), value[i*size:min((i+1)*size, len(value))]); err != nil {
			return err
		}
	}
	return nil
}

// insert adds the rotated vector x to the nearest partition, and splits that if it is full.
func (w *Writer) insert(m member, x []float32) error {
	if w.root.len() == 0 {
		if _, err := w.createPartition(newCentroid(x)); err != nil {
			return err
		}
	}
	nearest, err := w.findNearest(x)
	if err != nil {
		return err
	}
	size, err := w.assign(m, x, nearest.number)
	if err != nil || size <= membersMax {
		return err
	}
	return w.split(nearest.number)
}

func (w *Writer) findNearest(x []float32) (probe, error) {
	if err := w.prober.start(w.Reader, *w.root, x); err != nil {
		return probe{}, err
	}
	return w.prober.next()
}

// assign adds a code to a partition, and returns the new size of the partition.
func (w *Writer) assign(m member, x []float32, number partitionNo) (int, error) {
	p, err := w.editPartition(number)
	if err != nil {
		return 0, err
	}
	c, err := w.centroid(number)
	if err != nil {
		return 0, err
	}
	p.add(m, x, c, 0)
	return p.len(), w.put(assignmentsTree, w.key(m), binary.AppendUvarint(nil, uint64(number)))
}

// unassign removes a code from a partition.
func (w *Writer) unassign(m member, number partitionNo) error {
	p, err := w.editPartition(number)
	if err != nil {
		return err
	}
	if p.len() <= membersMin {
		w.underfull = append(w.underfull, number)
	}
	return p.remove(m)
}

// Set replaces the vectors of a row, which may have none before or afterwards. All vectors of a
// field must have the same type and dimensions.
func (w *Writer) Set(row uint32, vectors []embedding.Vector) error {
	for i := 0; ; i++ {
		m := newMember(row, i)
		number, ok, err := w.assignment(m)
		if err != nil {
			return err
		}
		if !ok {
			return w.add(row, vectors)
		}
		if err := w.unassign(m, number); err != nil {
			return err
		}
		w.vectors--
		// The other values are overwritten in place, which keeps their leaves full.
		if i >= len(vectors) {
			if err := w.deleteValue(m); err != nil {
				return err
			}
		}
	}
}

func (w *Writer) deleteValue(m member) error {
	count, _ := w.pieces()
	for i := range count {
		if err := w.delete(valuesTree, append(w.key(m), byte(i))); err != nil {
			return err
		}
	}
	return w.delete(assignmentsTree, w.key(m))
}

// Flush dissolves the partitions that have become too small, and writes all changes to the trees.
func (w *Writer) Flush() error {
	if w.root == nil {
		return nil
	}
	// Partitions that fall below the minimum during this loop wait for their next removal.
	for _, number := range slices.Compact(slices.Sorted(slices.Values(w.underfull))) {
		if err := w.dissolveIfUnderfull(number); err != nil {
			return err
		}
	}
	w.underfull = nil
	if err := w.writeDirty(); err != nil {
		return err
	}
	if w.isRootDirty {
		if err := w.put(partitionsTree, w.key(rootNo), w.root.data); err != nil {
			return err
		}
	}
	return w.put(fieldsTree, w.key(0), appendHeader(nil, w.header))
}

// readPartition returns the current state of a partition. It is valid until any partition changes.
func (w *Writer) readPartition(number partitionNo) (partition, error) {
	if p := w.dirty[number]; p != nil {
		return *p, nil
	}
	return w.storedPartition(number)
}

// editPartition returns a partition that the caller may change until the next call.
func (w *Writer) editPartition(number partitionNo) (*partition, error) {
	if p := w.dirty[number]; p != nil {
		return p, nil
	}
	if w.dirtyBytes > dirtyBytesMax {
		if err := w.writeDirty(); err != nil {
			return nil, err
		}
	}
	p, err := w.storedPartition(number)
	if err != nil {
		return nil, err
	}
	var buf []byte
	if last := len(w.spare) - 1; last >= 0 {
		buf, w.spare = w.spare[last], w.spare[:last]
	}
	p.data = append(buf[:0], p.data...)
	w.dirty[number] = &p
	w.dirtyBytes += cap(p.data)
	return &p, nil
}

func (w *Writer) writeDirty() error {
	for _, number := range slices.Sorted(maps.Keys(w.dirty)) {
		if err := w.put(partitionsTree, w.key(number), w.dirty[number].data); err != nil {
			return err
		}
		w.spare = append(w.spare, w.dirty[number].data)
	}
	clear(w.dirty)
	w.dirtyBytes = 0
	return nil
}

// put and delete change a tree, and keep the Reader's view of it current.
func (w *Writer) put(tree int, key, value []byte) error {
	return w.endWrite(tree, w.trees[tree].Put(key, value))
}

func (w *Writer) delete(tree int, key []byte) error {
	_, err := w.trees[tree].Delete(key)
	return w.endWrite(tree, err)
}

func (w *Writer) endWrite(tree int, err error) error {
	w.views[tree] = w.trees[tree].View()
	if err != nil || w.AfterWrite == nil {
		return err
	}
	return w.AfterWrite()
}
