package inverted

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math/bits"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// The most common query asks for one page of the rows with one value in one field, in no particular
// order. The number of matches can be counted in the term's blocks without listing their rows, and
// only the blocks of the page have to be decoded, so this fast path builds no set of all matches.

// searchSingleTerm runs req on the fast path. It returns nil if req is another kind of request, if
// its value matches two terms (a string and a number), or if the rows must be ranked by their
// boosts or deduplicated by document.
func (s *searcher) searchSingleTerm(req *Request) (*Result, error) {
	equal, ok := req.Query.(Equal)
	if !ok || len(req.Order) > 0 || equal.Field == FieldID {
		return nil, nil
	}
	f, err := s.field(equal.Field)
	if f == nil || err != nil {
		return nil, err
	}
	var buf [2][]byte
	terms := f.appendEqualTerms(buf[:0], equal.Value)
	if len(terms) > 1 {
		return nil, nil
	}
	if asStored, err := s.canYieldRowsAsStored(req.KeepDuplicates); !asStored || err != nil {
		return nil, err
	}
	key := postingKeyPrefix(f.number, terms[0])
	total := UnknownTotal
	if !req.SkipTotal {
		if total, err = s.countPostings(key); err != nil {
			return nil, err
		}
	}
	result := &Result{Total: total, search: s, expectedHits: req.ExpectedHits, sortedRows: s.postings(key)}
	result.findMatches = func() (rowSet, error) { return s.evalEqual(f, equal.Value) }
	return result, s.chargeBudget(lookupCost)
}

// countPostings returns the number of rows of the term with the given key prefix.
func (s *searcher) countPostings(key []byte) (int, error) {
	rows, ok := s.totalCache.get(key, s.snapshotNo)
	if ok {
		return rows, nil
	}
	blocks := 0
	for b, err := range s.postingBlocks(key) {
		if err != nil {
			return 0, err
		}
		rows, blocks = rows+countBlockRows(b.rows), blocks+1
	}
	if blocks > 1 { // caching rare terms would evict the terms that are expensive to count
		s.totalCache.put(key, s.snapshotNo, rows)
	}
	return rows, nil
}

// canYieldRowsAsStored reports whether the rows of a posting list can be returned in their stored
// order, without filtering. That is so if no row is boosted and no duplicate documents have to be
// removed. A boosted row exists if the meta term markBoosted has any block.
func (s *searcher) canYieldRowsAsStored(keepDuplicates bool) (bool, error) {
	if !keepDuplicates {
		if extensions, err := s.hasExtensionItems(); extensions || err != nil || s.RowCount() != s.DocumentCount() {
			return false, err
		}
	}
	for _, err := range s.postingBlocks(fieldKey(metaField, metaTerm(markBoosted, metaField))) {
		return false, err
	}
	return true, nil
}

// postingBlocks yields the posting blocks of the term with the given key prefix, in order. It omits
// the term's blocks of counts, which follow them, and stops at the first error.
func (s *searcher) postingBlocks(key []byte) iter.Seq2[postingBlock, error] {
	return func(yield func(postingBlock, error) bool) {
		cursor := s.terms.Cursor()
		var leaf [32]btree.Pair
		for ok := cursor.Seek(key); ok; ok = cursor.Next() {
			for _, e := range leaf[:cursor.NextBatch(leaf[:], 1)] {
				if len(e.Key) != len(key)+blockNumberBytes || !bytes.HasPrefix(e.Key, key) {
					return
				}
				number := blockNumber(e.Key[len(key):])
				if number >= countsFlag || !yield(postingBlock{number, e.Value}, nil) {
					return
				}
			}
		}
		if err := cursor.Err(); err != nil {
			yield(postingBlock{}, err)
		}
	}
}

// postings yields the rows of the term with the given key prefix, in ascending order.
func (s *searcher) postings(key []byte) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		for b, err := range s.postingBlocks(key) {
			if err != nil {
				yield(0, err)
				return
			}
			if !b.yieldRows(yield) {
				return
			}
		}
	}
}

// yieldRows yields the rows of the block. It returns false if the consumer stopped.
func (b postingBlock) yieldRows(yield func(uint32, error) bool) bool {
	base := b.number << blockBits
	if !isBitmapBlock(b.rows) {
		for rows := b.rows; len(rows) > 1; rows = rows[2:] {
			if !yield(base|uint32(binary.LittleEndian.Uint16(rows)), nil) {
				return false
			}
		}
		return true
	}
	var rows bitmap
	rows.add(b.rows)
	for i, word := range &rows {
		for ; word != 0; word &= word - 1 {
			if !yield(base+uint32(i*64+bits.TrailingZeros64(word)), nil) {
				return false
			}
		}
	}
	return true
}
