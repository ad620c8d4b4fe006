package docstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Check verifies all documents, tombstones, revisions and conflicts, and yields an error for each
// inconsistency. It continues after each error. Package storage checks the underlying structures.
func (s *Store) Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{store: s, tx: tx, yield: yield, counted: map[string]counts{}, dictionaryUses: map[uint32]uint64{}}
		var err error
		c.state, err = readState(tx)
		c.report(err)
		c.checkTables()
		c.checkDocuments()
		c.checkTombstones()
		c.checkCollections()
		c.checkRevisions()
		c.checkSchedules()
		c.checkConflicts()
		c.checkDictionaries()
	}
}

// checker holds the state of one call of Check.
type checker struct {
	store          *Store
	tx             storage.Tx
	yield          func(error) bool
	stopped        bool
	state          state
	counted        map[string]counts // by lower-case collection name
	dictionaryUses map[uint32]uint64 // the number of bodies per compression dictionary ID; 0 is no dictionary
	plain          []byte            // a buffer for one decompressed body
}

func (c *checker) report(err error) {
	if err != nil && !c.stopped {
		c.stopped = !c.yield(err)
	}
}

// checkTables checks that the rows and the indexes of each table agree.
func (c *checker) checkTables() {
	for _, t := range [...]*table.Table{c.store.documents, c.store.tombstones, c.store.conflicts} {
		for err := range t.Check(c.tx) {
			c.report(err)
			if c.stopped {
				return
			}
		}
	}
}

func (c *checker) checkDocuments() {
	c.checkRows(documentsTable, c.store.documents, func(row *table.Row, n *counts) error {
		savedBytes, err := c.checkBody(row)
		*n = counts{documents: 1, documentBytes: int64(row.FieldBytes()), savedBytes: savedBytes}
		return err
	})
}

func (c *checker) checkTombstones() {
	c.checkRows(tombstonesTable, c.store.tombstones, func(row *table.Row, n *counts) error {
		*n = counts{tombstones: 1, tombstoneBytes: int64(row.FieldBytes())}
		_, hasDocument, err := c.store.documents.Get(c.tx, row.Field(fieldKey))
		if err == nil && hasDocument {
			err = docrow.CorruptRow(tombstonesTable, row, "a document with the same ID exists")
		}
		return err
	})
}

// checkRows checks the rows of the documents or the tombstones table. checkRow makes the checks
// that are specific to the table, and sets n to the row's contribution to the collection counts.
func (c *checker) checkRows(tableName string, t *table.Table, checkRow func(row *table.Row, n *counts) error) {
	for row, err := range t.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's Check has reported the error
		}
		c.report(c.checkCommonFields(tableName, &row))
		var n counts
		c.report(checkRow(&row, &n))
		key := string(bytes.TrimSuffix(row.Field(fieldCollectionKey), []byte{0}))
		c.counted[key] = c.counted[key].plus(n)
	}
}

// checkCommonFields checks the fields that documents and tombstones share.
func (c *checker) checkCommonFields(tableName string, row *table.Row) error {
	if reason := docrow.Problem(row); reason != "" {
		return docrow.CorruptRow(tableName, row, reason)
	}
	if etag := docrow.Etag(row); etag > c.state.etag {
		return docrow.CorruptRow(tableName, row, fmt.Sprintf("etag %d was never assigned; the last etag is %d", etag, c.state.etag))
	}
	return nil
}

// checkCollections compares the computed counts with the stored collection records.
func (c *checker) checkCollections() {
	list, err := c.store.Collections(c.tx)
	c.report(err)
	for _, stats := range list {
		key := string(appendFolded(nil, stats.Name))
		got := counts{stats.Documents, stats.Tombstones, stats.SizeBytes, stats.TombstoneBytes, stats.SavedBytes}
		if want := c.counted[key]; got != want {
			c.report(&CorruptDocumentError{Where: collectionsTree, Key: key, Reason: fmt.Sprintf("the record has %+v, but counted %+v", got, want)})
		}
		delete(c.counted, key)
	}
	for key, n := range c.counted {
		c.report(&CorruptDocumentError{Where: collectionsTree, Key: key, Reason: fmt.Sprintf("the record is missing, but counted %+v", n)})
	}
}

func (c *checker) checkRevisions() {
	checkBody := func(row *table.Row) error {
		_, err := c.checkBody(row)
		return err
	}
	for err := range c.store.revisions.Check(c.tx, c.state.etag, checkBody) {
		if c.report(err); c.stopped {
			return
		}
	}
}

// checkConflicts checks the conflicting versions, and compares their number with the tree of
// conflict counts.
func (c *checker) checkConflicts() {
	counted := tally.Expected{}
	for row, err := range c.store.conflicts.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's Check has reported the error
		}
		key := bytes.TrimSuffix(row.Field(fieldKey), []byte{0})
		counted.Add(key, 1)
		if reason := docrow.LengthProblem(&row); reason != "" {
			c.report(docrow.CorruptRow(conflictsTable, &row, reason))
			continue
		}
		if etag := docrow.Etag(&row); etag <= 0 || etag > c.state.etag {
			c.report(docrow.CorruptRow(conflictsTable, &row, fmt.Sprintf("etag %d was never assigned; the last etag is %d", etag, c.state.etag)))
		}
		for _, t := range [...]*table.Table{c.store.documents, c.store.tombstones} {
			if _, exists, err := t.Get(c.tx, key); err == nil && exists {
				c.report(docrow.CorruptRow(conflictsTable, &row, "a document or tombstone with the same ID exists"))
			}
		}
	}
	for key, n := range counted {
		if binary.BigEndian.Uint64(n) < 2 {
			c.report(&CorruptDocumentError{Where: conflictsTable, Key: key, Reason: "the conflict has only one version"})
		}
	}
	counted.Compare(c.tx, conflictCountsTree, c.report)
}
