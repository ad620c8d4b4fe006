package rankedset

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// These constants are part of the stored format.
const (
	fanoutBits = 6
	topLevel   = 3 // has one fence for about 260,000 keys
	countBytes = 8
)

// A Set is a read-only view of a set.
type Set struct{ tree btree.View }

// Open returns the set that is stored in tree.
func Open(tree btree.View) Set { return Set{tree} }

// Has reports whether key is in the set.
func (s Set) Has(key []byte) (bool, error) {
	_, ok, err := s.tree.Get(treeKey(0, key))
	return ok, err
}

// Count returns the number of keys in [from, to).
func (s Set) Count(from, to []byte) (int, error) {
	low, err := s.rank(from)
	if err != nil {
		return 0, err
	}
	high, err := s.rank(to)
	return max(0, high-low), err
}

// rank returns the number of keys that are less than key.
func (s Set) rank(key []byte) (int, error) {
	rank := 0
	from, to := treeKey(0, nil), treeKey(0, key)
	for level := topLevel; level >= 0; level-- {
		from[0], to[0] = byte(level), byte(level)
		sum, last, err := s.sum(from, to)
		if err != nil {
			return 0, err
		}
		rank += sum
		if level > 0 && last.Key != nil {
			// The last fence may count keys beyond key, so the level below continues from it.
			rank -= weight(last.Value)
			from = append(from[:0], last.Key...)
		}
	}
	return rank, nil
}

// sum returns the total weight of the tree's entries in [from, to), and the last of them.
func (s Set) sum(from, to []byte) (sum int, last btree.Pair, err error) {
	cursor := s.tree.Cursor()
	var batch [16]btree.Pair
	for ok := cursor.Seek(from); ok; ok = cursor.Next() {
		n := cursor.NextBatch(batch[:], 1)
		isFinal := n == 0
		for n > 0 && bytes.Compare(batch[n-1].Key, to) >= 0 {
			n, isFinal = n-1, true
		}
		for _, last = range batch[:n] {
			sum += weight(last.Value)
		}
		if isFinal {
			break
		}
	}
	return sum, last, cursor.Err()
}

// countFrom returns the correct value of a fence according to the level below. fence is a key of
// the tree. end is the key of the next fence, or the end of the level.
func (s Set) countFrom(fence []byte) (count int, end []byte, err error) {
	level := fence[0]
	end = treeKey(level+1, nil)
	cursor := s.tree.Cursor()
	if cursor.Seek(fence) && cursor.Next() && cursor.Key()[0] == level {
		end = bytes.Clone(cursor.Key())
	}
	if err := cursor.Err(); err != nil {
		return 0, nil, err
	}
	count, _, err = s.sum(treeKey(level-1, fence[1:]), treeKey(end[0]-1, end[1:]))
	return count, end, err
}

// Check verifies the value of every fence.
func (s Set) Check() error {
	cursor := s.tree.Cursor()
	for ok := cursor.Seek(treeKey(1, nil)); ok; ok = cursor.Next() {
		want, _, err := s.countFrom(cursor.Key())
		if err != nil {
			return err
		}
		if got := weight(cursor.Value()); got != want {
			return fault.Errorf(fault.Corrupt, "a fence of a ranked set counts %d keys, but has %d", got, want)
		}
	}
	return cursor.Err()
}

// An Iterator reads a range of keys.
type Iterator struct {
	cursor   btree.Cursor
	from, to []byte
	reverse  bool
	started  bool
}

// Iterate returns an iterator over the keys in [from, to), in descending order if reverse is set.
func (s Set) Iterate(from, to []byte, reverse bool) *Iterator {
	return &Iterator{cursor: s.tree.Cursor(), from: treeKey(0, from), to: treeKey(0, to), reverse: reverse}
}

// Next returns the next key, or nil at the end. The key is valid until the transaction ends.
func (i *Iterator) Next() ([]byte, error) {
	switch {
	case i.started && i.reverse:
		i.cursor.Prev()
	case i.started:
		i.cursor.Next()
	case i.reverse:
		i.cursor.Seek(i.to)
		i.cursor.Prev()
	default:
		i.cursor.Seek(i.from)
	}
	i.started = true
	if !i.cursor.Valid() {
		return nil, i.cursor.Err()
	}
	key := i.cursor.Key()
	if i.reverse && bytes.Compare(key, i.from) < 0 || !i.reverse && bytes.Compare(key, i.to) >= 0 {
		return nil, nil
	}
	return key[1:], nil
}

func treeKey(level byte, key []byte) []byte {
	return append(append(make([]byte, 0, 1+len(key)), level), key...)
}

// weight returns the number of keys that an entry of the tree counts, given its value.
func weight(value []byte) int {
	if len(value) < countBytes {
		return 1
	}
	return int(binary.LittleEndian.Uint64(value))
}

// height returns the highest level that has key.
func height(key []byte) byte {
	return byte(min(topLevel, bits.TrailingZeros64(xxh3.Hash(key))/fanoutBits))
}
