package tally

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// Load returns the first number under key in the named tree, or 0.
func Load(tx storage.Tx, name string, key []byte) (int64, error) {
	tree, ok := tx.Tree(name)
	if !ok {
		return 0, nil
	}
	value, ok, err := tree.Get(key)
	if err != nil || !ok {
		return 0, err
	}
	if len(value) < 8 {
		return 0, &docrow.CorruptError{Where: name, Key: string(key), Reason: "truncated record"}
	}
	return int64(binary.BigEndian.Uint64(value)), nil
}

// A Buffer holds a record while it is written. The zero value is ready to use.
type Buffer struct{ record []byte }

// Add adds deltas to the counts under key in the named tree. It deletes the key when the first count
// reaches zero.
func (b *Buffer) Add(tx *storage.WriteTx, name string, key []byte, deltas ...int64) error {
	tree, err := tx.WriteTree(name)
	if err != nil {
		return err
	}
	value, ok, err := tree.Get(key)
	if err != nil {
		return err
	}
	if ok && len(value) != 8*len(deltas) {
		return &docrow.CorruptError{Where: name, Key: string(key), Reason: "invalid record length"}
	}
	if b.record, ok = appendSums(b.record[:0], value, deltas); !ok {
		return &docrow.CorruptError{Where: name, Key: string(key), Reason: "a count would become negative"}
	}
	if binary.BigEndian.Uint64(b.record) == 0 {
		_, err = tree.Delete(key)
		return err
	}
	return tree.Put(key, b.record)
}

// appendSums appends record, which may be empty, with deltas added. ok is false if a sum is negative.
func appendSums(dst, record []byte, deltas []int64) (_ []byte, ok bool) {
	for i, n := range deltas {
		if len(record) > 0 {
			n += int64(binary.BigEndian.Uint64(record[8*i:]))
		}
		if n < 0 {
			return dst, false
		}
		dst = binary.BigEndian.AppendUint64(dst, uint64(n))
	}
	return dst, true
}

// Expected holds the records that a tree should have, by key.
type Expected map[string][]byte

// Add adds to the counts that are expected under key.
func (e Expected) Add(key []byte, counts ...int64) {
	e[string(key)], _ = appendSums(nil, e[string(key)], counts)
}

// Compare calls report for each difference between e and the named tree. It consumes e.
func (e Expected) Compare(tx storage.Tx, name string, report func(error)) {
	if tree, ok := tx.Tree(name); ok {
		c := tree.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			if want, isExpected := e[string(c.Key())]; !isExpected || !bytes.Equal(want, c.Value()) {
				reason := fmt.Sprintf("the record is %x, expected %x from the rows", c.Value(), want)
				report(&docrow.CorruptError{Where: name, Key: string(c.Key()), Reason: reason})
			}
			delete(e, string(c.Key()))
		}
		if err := c.Err(); err != nil {
			report(err)
		}
	}
	for key, want := range e {
		report(&docrow.CorruptError{Where: name, Key: key, Reason: fmt.Sprintf("the record is missing, expected %x from the rows", want)})
	}
}
