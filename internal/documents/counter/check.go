package counter

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Check verifies all groups and yields an error for each inconsistency. lastEtag is the last etag
// assigned in the database. It does not check that the documents exist.
func (s *Store) Check(tx storage.Tx, lastEtag int64) iter.Seq[error] {
	return func(yield func(error) bool) {
		for err := range s.groups.Check(tx) {
			if !yield(err) {
				return
			}
		}
		var document, previousName []byte // the document and the lower-case name of the previous counter
		for row, err := range s.groups.Ascend(tx, "", nil) {
			if err != nil {
				return // the table's Check has reported the error
			}
			if !bytes.Equal(document, row.Field(countrow.FieldDocument)) {
				document, previousName = bytes.Clone(row.Field(countrow.FieldDocument)), nil
				if len(row.Field(countrow.FieldFirst)) > 0 && !yield(corruptError(document, "the first group is missing")) {
					return
				}
			}
			var reason string
			if previousName, reason = s.checkGroup(&row, previousName, lastEtag); reason != "" && !yield(corruptError(document, reason)) {
				return
			}
		}
	}
}

// checkGroup validates a group. previousName is the lower-case name of the last counter in the
// document's previous group, or nil for its first group. checkGroup returns the last name in this
// group, and a description of the problem or "".
func (s *Store) checkGroup(row *table.Row, previousName []byte, lastEtag int64) ([]byte, string) {
	if len(row.Field(countrow.FieldEtag)) != 8 {
		return previousName, "a group without an etag"
	}
	if etag := rowEtag(row); etag < 1 || etag > lastEtag {
		return previousName, fmt.Sprintf("a group has etag %d, but the last assigned etag is %d", etag, lastEtag)
	}
	first := row.Field(countrow.FieldFirst)
	if previousName != nil && bytes.Compare(previousName, first) >= 0 {
		return previousName, "a counter belongs in the next group"
	}
	count := 0
	for c, err := range func(yield func(Counter, error) bool) { s.yieldCounters(row, yield) } {
		if err != nil {
			return previousName, "a group cannot be decoded"
		}
		key := fold(nil, c.Name)
		if bytes.Compare(key, first) < 0 || previousName != nil && bytes.Compare(key, previousName) <= 0 {
			return previousName, fmt.Sprintf("the counter %q is out of order", c.Name)
		}
		previousName = key
		count++
	}
	if count == 0 {
		return previousName, "a group without counters"
	}
	return previousName, ""
}
