package vector

import (
	"fmt"
	"io"
	"math"

	"github.com/rookerydb/rookery/internal/storage"
)

// Check verifies that each vector has exactly one code, in the partition to which it is assigned,
// and that the trees hold nothing else. It calls visit for each row of each field that has vectors.
func Check(tx storage.Tx, visit func(field uint16, row uint32) error) error {
	var want [treeCount]int
	err := forEachField(tx, func(r *Reader) error {
		vectors, partitions := 0, 1
		err := r.forEachPartition(func(number partitionNo, p *partition) error {
			vectors += p.len()
			partitions++
			return r.checkPartition(number, p, visit)
		})
		if err == nil && vectors != r.vectors {
			err = corrupt("field %d has %d codes for %d vectors", r.field, vectors, r.vectors)
		}
		pieces, _ := r.pieces()
		want[fieldsTree]++
		want[valuesTree] += vectors * pieces
		want[assignmentsTree] += vectors
		want[centroidsTree] += partitions
		want[partitionsTree] += partitions
		return err
	})
	for i, name := range treeNames {
		if view, _ := tx.Tree(name); err == nil && view.Entries() != uint64(want[i]) {
			err = corrupt("%s has %d entries, expected %d", name, view.Entries(), want[i])
		}
	}
	return err
}

func (r *Reader) checkPartition(number partitionNo, p *partition, visit func(uint16, uint32) error) error {
	c, err := r.centroid(number)
	if err != nil {
		return err
	}
	var value []byte
	x, seen := make([]float32, r.width()), map[member]bool{}
	for i, m := range p.members() {
		assigned, _, err := r.assignment(m)
		if err != nil {
			return err
		}
		if assigned != number || seen[m] {
			return corrupt("partition %d has a surplus code for member %#x", number, m)
		}
		seen[m] = true
		if value, err = r.readValue(value, m); err != nil {
			return err
		}
		decodeUnit(x, r.asVector(value))
		rotate(x)
		if !(math.Abs(float64(c.closeness(x)-p.entry(i).closeness())) < 1e-3) {
			return corrupt("the code of member %#x does not match its vector", m)
		}
		if m == newMember(m.row(), 0) {
			if err := visit(r.field, m.row()); err != nil {
				return err
			}
		}
	}
	return nil
}

// Dump writes a line for each field, with the sizes of its partitions.
func Dump(w io.Writer, tx storage.Tx) error {
	return forEachField(tx, func(r *Reader) error {
		count, smallest, largest := 0, r.vectors, 0
		err := r.forEachPartition(func(_ partitionNo, p *partition) error {
			count++
			smallest, largest = min(smallest, p.len()), max(largest, p.len())
			return nil
		})
		fmt.Fprintf(w, "vector field %d: %d %s vectors of %d dimensions, in %d partitions of %d to %d\n",
			r.field, r.vectors, r.vectorType, r.dimensions, count, smallest, largest)
		return err
	})
}

func forEachField(tx storage.Tx, visit func(*Reader) error) error {
	fields, _ := tx.Tree(treeNames[fieldsTree])
	cursor := fields.Cursor()
	for ok := cursor.First(); ok; ok = cursor.Next() {
		field, _ := decodeKey(cursor.Key())
		r, err := NewReader(tx, field)
		if err != nil {
			return err
		}
		if r.dimensions == 0 {
			return corrupt("the key %x of a field is invalid", cursor.Key())
		}
		if err := visit(r); err != nil {
			return err
		}
	}
	return cursor.Err()
}

func (r *Reader) forEachPartition(visit func(partitionNo, *partition) error) error {
	root, err := r.storedPartition(rootNo)
	if err != nil {
		return err
	}
	if _, err := r.centroid(rootNo); err != nil {
		return err
	}
	pins := storage.NewScanPins(r.tx)
	for _, number := range root.members() {
		pins.ReleaseIfFull()
		p, err := r.storedPartition(number)
		if err != nil {
			return err
		}
		if err := visit(number, &p); err != nil {
			return err
		}
	}
	return nil
}
