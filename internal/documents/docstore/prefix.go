package docstore

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/wildcard"
	"github.com/rookerydb/rookery/internal/storage"
)

// PrefixQuery selects documents by ID prefix. All its strings are case-insensitive.
type PrefixQuery struct {
	Prefix string // empty selects all documents
	// Matches and Exclude are patterns for the part of the ID after the prefix. "*" matches any
	// sequence of characters, "?" matches one, and "|" separates alternatives. An ID must match an
	// alternative of Matches and none of Exclude. An empty pattern is ignored.
	Matches, Exclude string
	StartAfter       string // skip all IDs up to and including this one; ignored if empty
	Start            int    // the number of matching documents to skip
	Limit            int    // the maximum number of documents to yield; 0 means no limit
}

// ByPrefix yields the documents that q selects, sorted by lower-case ID. The sequence ends at the
// first error.
func (s *Store) ByPrefix(tx storage.Tx, q PrefixQuery) iter.Seq2[Document, error] {
	return s.ScanPrefix(tx, q, nil)
}

// ScanPrefix is like ByPrefix, and releases pins as ScanSince does.
func (s *Store) ScanPrefix(tx storage.Tx, q PrefixQuery, pins *storage.ScanPins) iter.Seq2[Document, error] {
	prefix := appendFolded(nil, q.Prefix)
	matches, exclude := wildcard.Parse(string(FoldCase(q.Matches))), wildcard.Parse(string(FoldCase(q.Exclude)))
	return func(yield func(Document, error) bool) {
		skipped, yielded := 0, 0
		for start := q.startKey(prefix); ; pins.Release() {
			var resumeKey []byte
			for row, err := range s.documents.AscendPrefixFrom(tx, "", prefix, start) {
				if err != nil {
					yield(Document{}, err)
					return
				}
				rest := bytes.TrimPrefix(row.Field(fieldKey), prefix)
				switch {
				case matches != nil && !matches.Matches(rest) || exclude.Matches(rest):
				case skipped < q.Start:
					skipped++
				default:
					d, err := s.decodeDocument(tx, &row, "")
					yielded++
					if !yield(d, err) || err != nil || yielded == q.Limit {
						return
					}
				}
				if pins.Full() {
					resumeKey = append(bytes.Clone(row.Field(fieldKey)), 0) // the next possible key
					break
				}
			}
			if resumeKey == nil {
				return
			}
			start = resumeKey
		}
	}
}

// startKey returns the smallest lower-case ID that can be in the result.
func (q PrefixQuery) startKey(prefix []byte) []byte {
	if q.StartAfter == "" {
		return prefix
	}
	after := append(appendFolded(nil, q.StartAfter), 0) // appending a zero byte gives the next possible key
	if bytes.Compare(after, prefix) < 0 {
		return prefix
	}
	return after
}

// DeletePrefix deletes every document with the given case-insensitive ID prefix, all in tx, and
// returns their number. An empty prefix, which would match every document, is an *InvalidIDError.
func (s *Store) DeletePrefix(tx *storage.WriteTx, prefix string) (n int, err error) {
	if prefix == "" {
		return 0, &InvalidIDError{Reason: "the ID prefix to delete must not be empty"}
	}
	for {
		id, ok, err := s.firstByPrefix(tx, prefix)
		if err != nil || !ok {
			return n, err
		}
		if _, _, err := s.Delete(tx, id, Any()); err != nil {
			return n, err
		}
		n++
	}
}

// firstByPrefix returns the first ID with the given prefix. A delete invalidates all cursors, so
// DeletePrefix searches again after each one.
func (s *Store) firstByPrefix(tx storage.Tx, prefix string) (id string, ok bool, err error) {
	for d, err := range s.ByPrefix(tx, PrefixQuery{Prefix: prefix, Limit: 1}) {
		return d.ID, err == nil, err
	}
	return "", false, nil
}
