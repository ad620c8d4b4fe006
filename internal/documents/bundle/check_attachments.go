package bundle

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// revisionLists yields the attachment list of every revision.
func (s *Store) revisionLists(tx storage.Tx) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		for d, err := range s.Revisions().Since(tx, 0) {
			if !yield(d.Extensions.Attachments, err) {
				return
			}
		}
	}
}

// checkAttachmentLists compares the attachment list of each document with its stored attachments.
// It also compares the total number of attachments with the number that documents, conflicts and
// tombstones account for.
func (s *Store) checkAttachmentLists(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		var accountedFor int64
		for d, err := range s.Since(tx, 0, 0) {
			if err != nil {
				return // docstore.Store.Check has reported the error
			}
			if d.Extensions.Attachments == nil {
				continue
			}
			list, err := s.attachments.List(tx, foldID(d.ID))
			if err == nil && !bytes.Equal(list, d.Extensions.Attachments) {
				err = &docstore.CorruptDocumentError{
					Where: "documents", Key: d.ID,
					Reason: fmt.Sprintf("it lists attachments %s, but has %s", d.Extensions.Attachments, list),
				}
			}
			if err != nil && !yield(err) {
				return
			}
			entries, _ := attachment.ParseList(list)
			accountedFor += int64(len(entries))
		}
		for v, err := range s.VersionsSince(tx, 0) { // documents in conflict keep their attachments
			if err != nil {
				return
			}
			entries, _ := attachment.ParseList(v.Extensions.Attachments)
			accountedFor += int64(len(entries))
		}
		// deleted documents can have hidden attachments from other replicas
		for t, err := range s.Tombstones(tx, 0) {
			if err != nil {
				return
			}
			for _, err := range s.attachments.All(tx, foldID(t.ID)) {
				if err != nil {
					return
				}
				accountedFor++
			}
		}
		if stored := s.attachments.Count(tx); stored != accountedFor {
			yield(&docstore.CorruptDocumentError{Where: "attachments", Reason: fmt.Sprintf("found %d attachments, but documents list %d", stored, accountedFor)})
		}
	}
}
