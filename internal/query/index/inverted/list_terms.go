package inverted

import (
	"bytes"
	"context"
	"encoding/binary"
	"iter"
	"math/bits"

	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// Term is a value in a field, in the form in which the index compares it.
type Term struct {
	Text string // NullText for null
	Rows int    // number of rows that have the term
}

// NullText represents null in lists of terms. Clients depend on this value.
const NullText = "NULL_VALUE"

// Terms yields the terms of a field: null first, and then all others, including numbers, in text
// order. It stops at the first error.
//
// If startAfter is not empty, Terms yields only the terms that sort after it. If it is NullText,
// Terms skips only null.
func (r *Reader) Terms(ctx context.Context, field, startAfter string) iter.Seq2[Term, error] {
	return func(yield func(Term, error) bool) {
		s := newSearcher(ctx, r, 0)
		f, err := s.field(field)
		if err == nil && f != nil {
			err = s.listTerms(f, startAfter, func(t Term) bool { return yield(t, nil) })
		}
		if err != nil {
			yield(Term{}, err)
		}
	}
}

func (s *searcher) listTerms(f *Field, startAfter string, yield func(Term) bool) error {
	if startAfter == "" {
		nullRows, err := s.rowsWithTerm(f.number, []byte{markNull})
		if err != nil || nullRows.count > 0 && !yield(Term{NullText, nullRows.count}) {
			return err
		}
	}
	if startAfter == NullText {
		startAfter = ""
	}
	texts, err := s.iterateTexts(f, []byte(startAfter), false)
	if err != nil {
		return err
	}
	for texts.next() {
		if startAfter != "" && string(texts.text) == startAfter {
			continue
		}
		if !yield(Term{string(texts.text), texts.count(s.rowLimit)}) {
			return nil
		}
	}
	return texts.err()
}

// FirstValues reports whether a field has numbers, and returns its first string, if there is one. True,
// false and objects count as strings. It reports nothing for a full-text field.
func (r *Reader) FirstValues(ctx context.Context, field string) (hasNumbers bool, texts []string, err error) {
	s := newSearcher(ctx, r, 0)
	f, err := s.field(field)
	if f == nil || err != nil || f.Options.Indexing == entry.Search {
		return false, nil, err
	}
	// Every query without a total calls this, so it reads no postings, and seeks twice only if it must.
	cursor, prefix := s.terms.Cursor(), fieldKey(f.number, []byte{markNumber})
	hasNumbers = cursor.Seek(prefix) && bytes.HasPrefix(cursor.Key(), prefix)
	prefix[fieldNumberBytes] = markText
	if cursor.Valid() && bytes.Compare(cursor.Key(), prefix) < 0 {
		cursor.Seek(prefix)
	}
	if !cursor.Valid() || !bytes.HasPrefix(cursor.Key(), prefix) {
		return hasNumbers, nil, cursor.Err()
	}
	key := cursor.Key()
	if len(key) < len(prefix)+len(termEnd)+blockNumberBytes {
		return false, nil, errMalformedTerm
	}
	text, _ := termText(nil, key[fieldNumberBytes:len(key)-blockNumberBytes])
	return hasNumbers, []string{string(text)}, nil
}

// countBlockRows returns the number of rows in a stored block. Its length identifies its encoding:
// one byte for a full block, bitmapBytes for a bitmap, and otherwise two bytes per row.
func countBlockRows(block []byte) int {
	switch len(block) {
	case 1:
		return blockRows
	case bitmapBytes:
		n := 0
		for i := 0; i < bitmapBytes; i += 8 {
			n += bits.OnesCount64(binary.LittleEndian.Uint64(block[i:]))
		}
		return n
	}
	return len(block) / 2
}
