package inverted

import (
	"bytes"
	"errors"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// metaTerm returns the meta term with the given marker for a field. It is stored under metaField.
func metaTerm(mark byte, field uint16) []byte { return []byte{mark, byte(field >> 8), byte(field)} }

// rowsWithMeta returns the rows that have the meta term with the given marker for a field.
func (s *searcher) rowsWithMeta(mark byte, field uint16) (rowSet, error) {
	return s.rowsWithTerm(metaField, metaTerm(mark, field))
}

// postingKeyPrefix returns the prefix of the keys of a term's blocks. It truncates a long term.
func postingKeyPrefix(field uint16, term []byte) []byte {
	key := fieldKey(field, term)
	if isLongTerm(term) {
		return appendTruncated(key[:fieldNumberBytes], term)
	}
	return key
}

// collectTerm adds the rows that have a term to builder.
func (s *searcher) collectTerm(builder *rowSetBuilder, field uint16, term []byte) error {
	return s.collectPostings(builder, postingKeyPrefix(field, term))
}

// collectPostings is like collectTerm, but takes the term's key prefix.
func (s *searcher) collectPostings(builder *rowSetBuilder, key []byte) error {
	blocks := 0
	for b, err := range s.postingBlocks(key) {
		if err != nil {
			return err
		}
		builder.addBlock(b.number, b.rows)
		blocks++
	}
	return s.chargeBudget(lookupCost + blocks)
}

// collectKeyRange adds the rows of all keys in [from, to) to builder. It skips the blocks that hold
// counts, which it recognizes by countsFlag in the first byte of the block number. It reads a leaf
// at a time, because a range often covers half of the index.
//
// Keys hold only a prefix of a term that is longer than termBytesMax. For such a key,
// collectKeyRange loads the whole term, and match decides whether its rows are included.
func (s *searcher) collectKeyRange(builder *rowSetBuilder, f *Field, from, to []byte, match func(term []byte) bool) error {
	cursor := s.terms.Cursor()
	var leaf [256]btree.Pair
	for ok := cursor.Seek(from); ok; ok = cursor.Next() {
		n := cursor.NextBatch(leaf[:], 1)
		last := n == 0
		for n > 0 && bytes.Compare(leaf[n-1].Key, to) >= 0 {
			n, last = n-1, true
		}
		for _, e := range leaf[:n] {
			end := len(e.Key) - blockNumberBytes
			if e.Key[end] >= countsFlag>>16 {
				continue
			}
			if end > fieldNumberBytes+termBytesMax {
				full, err := s.fullTerm(f, e.Key[fieldNumberBytes:end], firstRow(e.Key, e.Value))
				if err != nil {
					return err
				}
				if !match(full) {
					continue
				}
			}
			builder.addBlock(blockNumber(e.Key[end:]), e.Value)
		}
		if err := s.chargeBudget(n); err != nil || last {
			return errors.Join(err, cursor.Err())
		}
	}
	return cursor.Err()
}

// collectNumbers adds the rows containing a number for whose text the callback returns true. The
// numbers are scanned as several runs, each sorted by text; see sortedRun. The scan of each run
// starts at minText, and ends when match reports that no more matches can follow.
func (s *searcher) collectNumbers(builder *rowSetBuilder, f *Field, minText []byte, match func(text []byte) (match, more bool)) error {
	runs, err := s.numberRuns(f, minText, false)
	for _, r := range runs {
		for err == nil && r.next() {
			matches, more := match(r.text)
			if matches {
				builder.addBlocks(r.blocks)
			}
			if !more {
				break
			}
		}
		if err == nil {
			err = r.terms.err
		}
	}
	return err
}

// fullTerm recovers a long term from the record of a row that contains it, given the truncated form
// used in keys.
func (s *searcher) fullTerm(f *Field, truncated []byte, row uint32) ([]byte, error) {
	record, err := s.loadRecord(row)
	if err != nil {
		return nil, err
	}
	data, _, err := record.field(f.number)
	if err != nil {
		return nil, err
	}
	var candidate []byte
	for rest := data.terms; len(rest) > 0; {
		var term []byte
		if term, rest, err = cutTerm(rest); err != nil {
			return nil, err
		}
		if isLongTerm(term) {
			if candidate = appendTruncated(candidate[:0], term); bytes.Equal(candidate, truncated) {
				return term, nil
			}
		}
	}
	return nil, &FormatError{What: "row", Reason: "it lacks a term whose postings refer to it"}
}
