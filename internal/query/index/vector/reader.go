package vector

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// A Reader reads the vectors of one field in one transaction. It is not safe for concurrent use.
type Reader struct {
	header
	field     uint16
	tx        storage.Tx
	views     [treeCount]btree.View
	keyBuffer [keyBytes + 1]byte
}

// NewReader returns a Reader for a field, which may have no vectors.
func NewReader(tx storage.Tx, field uint16) (*Reader, error) {
	r := &Reader{field: field, tx: tx}
	for i, name := range treeNames {
		r.views[i], _ = tx.Tree(name)
	}
	stored, ok, err := r.views[fieldsTree].Get(r.key(0))
	if ok {
		r.header, err = decodeHeader(stored)
	}
	return r, err
}

// key returns the key of m, which is valid until the next call.
func (r *Reader) key(m member) []byte { return appendKey(r.keyBuffer[:0], r.field, m) }

// centroid returns a centroid that points into a page.
func (r *Reader) centroid(number partitionNo) (centroid, error) {
	stored, _, err := r.views[centroidsTree].Get(r.key(number))
	if err == nil && len(stored) != r.width()+centroidTrailerBytes {
		err = corrupt("centroid %d is missing, or has the wrong size", number)
	}
	return stored, err
}

// storedPartition returns a partition that points into a page.
func (r *Reader) storedPartition(number partitionNo) (partition, error) {
	stored, _, err := r.views[partitionsTree].Get(r.key(number))
	if err != nil {
		return partition{}, err
	}
	return decodePartition(stored, r.width())
}

// assignment returns the partition of m, or false if there is no such vector.
func (r *Reader) assignment(m member) (partitionNo, bool, error) {
	stored, ok, err := r.views[assignmentsTree].Get(r.key(m))
	number, size := binary.Uvarint(stored)
	if ok && size <= 0 {
		return 0, false, corrupt("the assignment of member %#x is invalid", m)
	}
	return partitionNo(number), ok, err
}

// readValue returns the value of m, which must exist. It reuses the memory of buf.
func (r *Reader) readValue(buf []byte, m member) ([]byte, error) {
	buf = buf[:0]
	count, _ := r.pieces()
	for i := range count {
		piece, _, err := r.views[valuesTree].Get(append(r.key(m), byte(i)))
		if err != nil {
			return nil, err
		}
		buf = append(buf, piece...)
	}
	if len(buf) != r.valueBytes() {
		return nil, corrupt("the value of member %#x is missing, or has the wrong size", m)
	}
	return buf, nil
}

func (r *Reader) asVector(value []byte) embedding.Vector {
	return embedding.Vector{Type: r.vectorType, Dimensions: r.dimensions, Data: value}
}

// appendMembers appends the members of a row.
func (r *Reader) appendMembers(dst []member, row uint32) ([]member, error) {
	cursor := r.views[assignmentsTree].Cursor()
	for ok := cursor.Seek(r.key(newMember(row, 0))); ok; ok = cursor.Next() {
		field, m := decodeKey(cursor.Key())
		if field != r.field || m.row() != row {
			break
		}
		dst = append(dst, m)
	}
	return dst, cursor.Err()
}

// AppendVectors appends copies of a row's vectors. They have their original directions, but not
// their lengths.
func (r *Reader) AppendVectors(dst []embedding.Vector, row uint32) ([]embedding.Vector, error) {
	members, err := r.appendMembers(nil, row)
	for _, m := range members {
		value, err := r.readValue(nil, m)
		if err != nil {
			return nil, err
		}
		dst = append(dst, r.asVector(value))
	}
	return dst, err
}
