package docstore

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// checkRevisions checks the revision rows, and compares them with the trees of revision counts per
// document, of counts and sizes per collection, and of delete revisions.
func (c *checker) checkRevisions() {
	perDocument, perCollection, deletes := map[string][]int64{}, map[string][]int64{}, map[string]string{}
	for row, err := range c.store.revisions.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's Check has reported the error
		}
		c.report(c.checkRevision(&row))
		key := string(bytes.TrimSuffix(row.Field(fieldKey), []byte{0}))
		addSums(perDocument, key, 1)
		addSums(perCollection, string(bytes.TrimSuffix(row.Field(fieldCollectionKey), []byte{0})), 1, int64(row.FieldBytes()))
		if flags, _, _ := docrow.DecodeFlags(row.Field(fieldFlags)); flags&DeleteRevision != 0 {
			deletes[string(row.Field(fieldEtag))] = string(row.Field(fieldKey))
		}
	}
	c.compareSums(revisionCountsTree, perDocument)
	c.compareSums(revisionCollectionsTree, perCollection)
	c.compareTree(deleteRevisionsTree, deletes)
}

func (c *checker) checkRevision(row *table.Row) error {
	if reason := docrow.LengthProblem(row); reason != "" {
		return corruptRow(revisionsTable, row, reason)
	}
	if !bytes.Equal(append(docrow.AppendFolded(nil, row.Field(fieldID)), 0), row.Field(fieldKey)) {
		return corruptRow(revisionsTable, row, "its key does not match its lowercase ID followed by a zero byte")
	}
	if etag := docrow.Etag(row); etag <= 0 || etag > c.state.etag {
		return corruptRow(revisionsTable, row, fmt.Sprintf("etag %d was never assigned; the last etag is %d", etag, c.state.etag))
	}
	if flags, _, _ := docrow.DecodeFlags(row.Field(fieldFlags)); flags&Revision == 0 {
		return corruptRow(revisionsTable, row, "its revision flag is not set")
	}
	if _, err := c.checkBody(row); err != nil {
		return fmt.Errorf("revision: %w", err)
	}
	return nil
}

func addSums(sums map[string][]int64, key string, numbers ...int64) {
	if sums[key] == nil {
		sums[key] = make([]int64, len(numbers))
	}
	for i, n := range numbers {
		sums[key][i] += n
	}
}

// compareSums compares the records of a tree with the expected sums.
func (c *checker) compareSums(name string, sums map[string][]int64) {
	want := make(map[string]string, len(sums))
	for key, numbers := range sums {
		var record []byte
		for _, n := range numbers {
			record = binary.BigEndian.AppendUint64(record, uint64(n))
		}
		want[key] = string(record)
	}
	c.compareTree(name, want)
}

// compareTree compares a tree with its expected contents.
func (c *checker) compareTree(name string, want map[string]string) {
	if tree, ok := c.tx.Tree(name); ok {
		cur := tree.Cursor()
		for ok := cur.First(); ok; ok = cur.Next() {
			if value, known := want[string(cur.Key())]; !known || value != string(cur.Value()) {
				c.report(&CorruptDocumentError{
					Where: name, Key: string(cur.Key()), Reason: fmt.Sprintf("the record is %x, expected %x from the revisions", cur.Value(), value),
				})
			}
			delete(want, string(cur.Key()))
		}
		c.report(cur.Err())
	}
	for key, value := range want {
		c.report(&CorruptDocumentError{Where: name, Key: key, Reason: fmt.Sprintf("the record is missing, expected %x from the revisions", value)})
	}
}

// checkConflicts checks the conflicting versions, and compares their number with the tree of
// conflict counts.
func (c *checker) checkConflicts() {
	counted := map[string][]int64{}
	for row, err := range c.store.conflicts.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's Check has reported the error
		}
		key := bytes.TrimSuffix(row.Field(fieldKey), []byte{0})
		addSums(counted, string(key), 1)
		if reason := docrow.LengthProblem(&row); reason != "" {
			c.report(corruptRow(conflictsTable, &row, reason))
			continue
		}
		if etag := docrow.Etag(&row); etag <= 0 || etag > c.state.etag {
			c.report(corruptRow(conflictsTable, &row, fmt.Sprintf("etag %d was never assigned; the last etag is %d", etag, c.state.etag)))
		}
		for _, t := range [...]*table.Table{c.store.documents, c.store.tombstones} {
			if _, exists, err := t.Get(c.tx, key); err == nil && exists {
				c.report(corruptRow(conflictsTable, &row, "a document or tombstone with the same ID exists"))
			}
		}
	}
	for key, n := range counted {
		if n[0] < 2 {
			c.report(&CorruptDocumentError{Where: conflictsTable, Key: key, Reason: "the conflict has only one version"})
		}
	}
	c.compareSums(conflictCountsTree, counted)
}
