package revision

import (
	"bytes"
	"fmt"
	"io"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Check verifies all revisions and removal records, and yields an error for each inconsistency.
// lastEtag is the last etag of the database, and checkBody verifies the body of a row.
func (s *Store) Check(tx storage.Tx, lastEtag int64, checkBody func(*table.Row) error) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{store: s, tx: tx, lastEtag: lastEtag, yield: yield}
		c.reportAll(s.revisions.Check(tx))
		c.reportAll(s.removals.Check(tx))
		c.checkRevisions(checkBody)
		for row, err := range s.removals.Ascend(tx, "", nil) {
			if err != nil || c.stopped {
				return // The table's Check has reported the error.
			}
			c.report(c.checkRemoval(&row))
		}
	}
}

// checker holds the state of one call of Check.
type checker struct {
	store    *Store
	tx       storage.Tx
	lastEtag int64
	yield    func(error) bool
	stopped  bool
}

func (c *checker) report(err error) {
	if err != nil && !c.stopped {
		c.stopped = !c.yield(err)
	}
}

func (c *checker) reportAll(errs iter.Seq[error]) {
	for err := range errs {
		if c.report(err); c.stopped {
			return
		}
	}
}

// checkRevisions checks the rows, and compares the trees with them. An order that has yet to be
// rebuilt is no inconsistency.
func (c *checker) checkRevisions(checkBody func(*table.Row) error) {
	needsRebuild, err := c.store.NeedsRebuild(c.tx)
	c.report(err)
	perDocument, perCollection := tally.Expected{}, tally.Expected{}
	deletes := tally.Expected{}
	for row, err := range c.store.revisions.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // The table's Check has reported the error.
		}
		err = c.checkRevision(&row)
		if err == nil && !needsRebuild {
			err = c.checkEntry(&row)
		}
		c.report(err)
		if err := checkBody(&row); err != nil {
			c.report(fmt.Errorf("revision: %w", err))
		}
		perDocument.Add(bytes.TrimSuffix(row.Field(docrow.FieldKey), []byte{0}), 1)
		perCollection.Add(bytes.TrimSuffix(row.Field(docrow.FieldCollectionKey), []byte{0}), 1, int64(row.FieldBytes()))
		if isDelete(&row) {
			deletes[string(row.Field(docrow.FieldEtag))] = bytes.Clone(row.Field(docrow.FieldKey))
		}
	}
	perDocument.Compare(c.tx, countsTree, c.report)
	perCollection.Compare(c.tx, collectionsTree, c.report)
	deletes.Compare(c.tx, deletesTree, c.report)
}

func (c *checker) checkRevision(row *table.Row) error {
	if err := c.checkEtag(revisionsTable, row); err != nil {
		return err
	}
	if !bytes.Equal(docrow.KeyPrefix(string(row.Field(docrow.FieldID))), row.Field(docrow.FieldKey)) {
		return docrow.CorruptRow(revisionsTable, row, "its key does not match its lowercase ID followed by a zero byte")
	}
	if flagsOf(row)&docrow.Revision == 0 {
		return docrow.CorruptRow(revisionsTable, row, "its revision flag is not set")
	}
	return nil
}

func (c *checker) checkEntry(row *table.Row) error {
	if has, err := hasEntry(c.tx, row); has || err != nil {
		return err
	}
	return docrow.CorruptRow(revisionsTable, row, "it is missing from the order of its history")
}

func (c *checker) checkEtag(tableName string, row *table.Row) error {
	if err := docrow.CheckLengths(tableName, row); err != nil {
		return err
	}
	if etag := docrow.Etag(row); etag <= 0 || etag > c.lastEtag {
		return docrow.CorruptRow(tableName, row, fmt.Sprintf("etag %d was never assigned; the last etag is %d", etag, c.lastEtag))
	}
	return nil
}

func (c *checker) checkRemoval(row *table.Row) error {
	if err := c.checkEtag(removalsTable, row); err != nil {
		return err
	}
	covered, err := decodeScope(row.Field(docrow.FieldData))
	if err != nil {
		return err
	}
	prefix := docrow.KeyPrefix(string(row.Field(docrow.FieldID)))
	if !bytes.Equal(removalKey(prefix, &covered), row.Field(docrow.FieldKey)) {
		return docrow.CorruptRow(removalsTable, row, "its key does not match its revision")
	}
	if covered.isRetention() {
		return nil
	}
	if _, exists, err := c.store.Find(c.tx, prefix, covered.vector, AllTypes); !exists {
		return err
	}
	return docrow.CorruptRow(removalsTable, row, "the revision still exists")
}

// Dump writes a line for each revision, by ID and then oldest first. Replicas that have the same
// histories write the same text.
func (s *Store) Dump(tx storage.Tx, w io.Writer) error {
	for id, err := range s.IDs(tx, "") {
		if err != nil {
			return err
		}
		for row, err := range s.ordered(tx, docrow.KeyPrefix(id), oldestFirst) {
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(w, "%s %v %s [%v]\n", id, row.key, row.Field(docrow.FieldVector), flagsOf(&row.Row))
			if err != nil {
				return err
			}
		}
	}
	return nil
}
