package attachment

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Check verifies all attachments and contents, and yields an error for each inconsistency.
// revisionLists yields the attachment lists of all revisions, which also hold references. The
// caller must check that the documents exist, and that the attachment list in each document's
// metadata equals the result of Store.List.
func (s *Store) Check(tx storage.Tx, revisionLists iter.Seq2[[]byte, error]) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{store: s, tx: tx, yield: yield, references: map[blob.Hash]int64{}}
		for err := range s.rows.Check(tx) {
			c.report(err)
		}
		for err := range s.blobs.Check(tx) {
			c.report(err)
		}
		c.checkAttachments()
		c.checkRevisions(revisionLists)
		c.checkBlobs()
	}
}

// checker holds the state of one call of Check.
type checker struct {
	store      *Store
	tx         storage.Tx
	yield      func(error) bool
	stopped    bool
	references map[blob.Hash]int64 // references found so far, by content
}

func (c *checker) report(err error) {
	if err != nil && !c.stopped {
		c.stopped = !c.yield(err)
	}
}

// checkAttachments verifies each attachment row, and counts its reference in c.references.
func (c *checker) checkAttachments() {
	for row, err := range c.store.rows.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's Check has reported the error
		}
		a, err := decodeRow(&row)
		if err == nil {
			c.references[a.Hash]++
			err = c.checkAttachment(&row, &a)
		}
		c.report(err)
	}
}

func (c *checker) checkAttachment(row *table.Row, a *Attachment) error {
	if err := CheckNames(a.Name, a.ContentType); err != nil {
		return corruptRow(row, err.Error())
	}
	if !bytes.Equal(docrow.AppendFolded(nil, a.Name), row.Field(fieldNameKey)) {
		return corruptRow(row, "its key does not match its lowercase name")
	}
	b, ok, err := c.store.blobs.Get(c.tx, a.Hash)
	if err == nil && (!ok || b.Length != a.Length) {
		err = corruptRow(row, "its content is missing or has a different length")
	}
	return err
}

// checkRevisions counts the references in the attachment lists of revisions in c.references, and
// compares their total with the stored total.
func (c *checker) checkRevisions(lists iter.Seq2[[]byte, error]) {
	var found int64
	for list, err := range lists {
		var attachments []Attachment
		if err == nil {
			attachments, err = ParseList(list)
		}
		c.report(err)
		for _, a := range attachments {
			c.references[a.Hash]++
			found++
		}
	}
	if stored, err := readRevisionRefs(c.tx); err != nil || stored != found {
		c.report(&CorruptError{
			Where: stateTree, Key: revisionRefsKey, Reason: fmt.Sprintf("stored reference count is %d, but revisions hold %d (%v)", stored, found, err),
		})
	}
}

// checkBlobs compares the references that were found with the reference count of each blob.
func (c *checker) checkBlobs() {
	for b, err := range c.store.blobs.All(c.tx) {
		if err != nil {
			return // the blob store's Check has reported the error
		}
		if found := c.references[b.Hash]; found != b.References {
			c.report(&CorruptError{
				Where: "blobs", Key: b.Hash.String(), Reason: fmt.Sprintf("stored reference count is %d, but found %d", b.References, found),
			})
		}
		delete(c.references, b.Hash)
	}
	for hash, n := range c.references {
		c.report(&CorruptError{Where: "blobs", Key: hash.String(), Reason: fmt.Sprintf("the content is missing but has %d references", n)})
	}
}
