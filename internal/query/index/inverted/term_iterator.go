package inverted

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// termIterator iterates over a range of the terms of one field, in ascending or descending order,
// like Lucene's TermsEnum.
type termIterator struct {
	term   []byte         // as stored in keys, so truncated if it is long; valid until the transaction ends
	blocks []postingBlock // the term's posting blocks, in any order; valid until the next call to next

	cursor   btree.Cursor
	from, to []byte // the key range [from, to)
	reverse  bool
	err      error

	// If scan is set, the iterator may skip the blocks that have none of the scan's matches.
	scan *orderedScan
}

// postingBlock is a stored block of a posting list. Its rows are still encoded; see block.go.
type postingBlock struct {
	number uint32
	rows   []byte
}

// fieldKey returns the key prefix for a term in a field. Given a prefix of a term, it returns the
// key at which the terms with that prefix start.
func fieldKey(field uint16, term []byte) []byte {
	key := binary.BigEndian.AppendUint16(make([]byte, 0, fieldNumberBytes+len(term)+blockNumberBytes), field)
	return append(key, term...)
}

// prefixEnd returns a key that sorts after all keys that start with the given one, by appending 17
// bytes of 0xFF. This suffices because no stored key continues with that many: UTF-8 text does not
// contain the byte 0xFF, no block number consists only of that byte, and the hash of a long term
// has just 16 bytes.
func prefixEnd(key []byte) []byte {
	return append(bytes.Clone(key), "\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF"...)
}

// iterateTerms returns an iterator over the terms in the key range [from, to).
func (r *Reader) iterateTerms(from, to []byte, reverse bool) *termIterator {
	it := &termIterator{cursor: r.terms.Cursor(), from: from, to: to, reverse: reverse}
	if !reverse {
		it.cursor.Seek(from)
		return it
	}
	it.cursor.Seek(to)
	it.cursor.Prev()
	return it
}

// next advances to the next term and collects its posting blocks, skipping its blocks of counts. It
// returns false at the end, or after an error, which is in i.err.
func (i *termIterator) next() bool {
	i.term, i.blocks = nil, i.blocks[:0]
	if i.scan != nil && (!i.scan.rows.isUniversal || i.scan.rows.mayHave != nil) {
		if i.err = i.skipOtherRows(); i.err != nil {
			return false
		}
	}
	for ; i.cursor.Valid(); i.step() {
		key := i.cursor.Key()
		if !i.inRange(key) {
			break
		}
		if len(key) <= fieldNumberBytes+blockNumberBytes {
			i.err = errMalformedTerm
			return false
		}
		end := len(key) - blockNumberBytes
		if i.term == nil {
			i.term = key[fieldNumberBytes:end]
		} else if !bytes.Equal(i.term, key[fieldNumberBytes:end]) {
			break
		}
		if number := blockNumber(key[end:]); number < countsFlag {
			i.blocks = append(i.blocks, postingBlock{number, i.cursor.Value()})
		}
	}
	i.err = i.cursor.Err()
	return i.err == nil && i.term != nil
}

// skipOtherRows advances the cursor to the next block that may have a match of i.scan. It reads
// many entries at a time, because a scan for sparse matches spends nearly all its time here.
func (i *termIterator) skipOtherRows() error {
	direction := 1
	if i.reverse {
		direction = -1
	}
	var batch [32]btree.Pair
	for size := 2; i.cursor.Valid() && i.inRange(i.cursor.Key()); size = min(2*size, len(batch)) {
		n := i.cursor.NextBatch(batch[:size], direction)
		for k, e := range batch[:n] {
			end := len(e.Key) - blockNumberBytes
			if end < 0 || i.scan.rows.mayIntersect(postingBlock{blockNumber(e.Key[end:]), e.Value}) {
				i.cursor.Skip(n-1-k, -direction)
				return i.scan.chargeBudget(k)
			}
		}
		if err := cmp.Or(i.cursor.Err(), i.scan.chargeBudget(n)); err != nil {
			return err
		}
		i.step()
	}
	return nil
}

// mayIntersect reports whether b may be a block of postings with a row of s.
func (s *rowSet) mayIntersect(b postingBlock) bool {
	if b.number >= countsFlag {
		return false
	}
	if isBitmapBlock(b.rows) {
		return true
	}
	base := b.number << blockBits
	for rows := b.rows; len(rows) > 1; rows = rows[2:] {
		if s.has(base | uint32(binary.LittleEndian.Uint16(rows))) {
			return true
		}
	}
	return false
}

func (i *termIterator) step() {
	if i.reverse {
		i.cursor.Prev()
	} else {
		i.cursor.Next()
	}
}

func (i *termIterator) inRange(key []byte) bool {
	if i.reverse {
		return bytes.Compare(key, i.from) >= 0
	}
	return bytes.Compare(key, i.to) < 0
}

// blockNumber decodes the block number at the end of a key. b holds its three bytes, big-endian.
func blockNumber(b []byte) uint32 { return uint32(b[0])<<16 | uint32(b[1])<<8 | uint32(b[2]) }

// anyRow returns some row that has the current term.
func (i *termIterator) anyRow() uint32 {
	return i.blocks[0].number<<blockBits | uint32(firstInBlock(i.blocks[0].rows))
}

// firstRow returns the first row in an entry of the terms tree.
func firstRow(key, value []byte) uint32 {
	return blockNumber(key[len(key)-blockNumberBytes:])<<blockBits | uint32(firstInBlock(value))
}
