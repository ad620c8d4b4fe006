package bundle

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// reissueRowsMax limits the rows that Fork holds in memory at once.
const reissueRowsMax = 1024

// Fork repairs a replica that was rolled back, and has since given new writes the etags of writes
// that it lost. Other replicas would skip the new writes as already known. end is the last write of
// the current epoch that stays valid, and next is the epoch to start.
//
// Fork ends the current epoch at that write and starts the next one. It then reissues the
// documents, attachments, tombstones, counters and time series written after that write as writes
// of the new epoch, so that other replicas accept them as new. After an error, the caller must roll
// back tx.
func (s *Store) Fork(tx *storage.WriteTx, end changevector.Entry, next docstore.Epoch) error {
	last, err := s.LastEtag(tx)
	if err != nil {
		return err
	}
	if err := s.EndEpoch(tx, end, next); err != nil {
		return err
	}
	for after := end.Etag; after < last; {
		var items []Item
		if items, after, err = s.nextReissueBatch(tx, end, after, last); err != nil {
			return err
		}
		for i := range items {
			if err := s.reissue(tx, &items[i], end); err != nil {
				return err
			}
		}
	}
	return nil
}

// nextReissueBatch returns the next rows with etags in (after, last] whose change vectors contain a
// write of the ended epoch with an etag above end.Etag. It also returns the etag up to which it has
// read. The items for documents and tombstones have only Kind and ID set.
func (s *Store) nextReissueBatch(tx storage.Tx, end changevector.Entry, after, last int64) ([]Item, int64, error) {
	var items []Item
	for c, err := range s.Feed(tx, after, NewKinds(Documents, Tombstones, Counters, TimeSeries, DeletedRanges)) {
		if err != nil || c.Etag > last {
			return items, last, err
		}
		vector, err := changevector.Parse(string(c.VectorText()))
		if err != nil {
			return nil, 0, err
		}
		if vector.Etag(end.Tag, end.DatabaseID) <= end.Etag {
			continue
		}
		item := Item{Kind: c.Kind, ID: c.DocumentID()}
		if c.Kind.isExtensionRow() {
			if item, _, err = s.MakeItem(tx, c); err != nil {
				return nil, 0, err
			}
		}
		if items = append(items, item); len(items) == reissueRowsMax {
			return items, c.Etag, nil
		}
	}
	return items, last, nil
}

// reissue rewrites one row as a write of the current epoch. end is the last valid write of the
// ended epoch, as in Fork.
func (s *Store) reissue(tx *storage.WriteTx, item *Item, end changevector.Entry) error {
	if !item.Kind.isExtensionRow() {
		if err := s.reissueAttachments(tx, item.ID, end); err != nil {
			return err
		}
		return s.Reissue(tx, item.ID, end)
	}
	r, _, err := row.Decode(item.Row)
	if err != nil {
		return err
	}
	_, vector, err := s.AllocateEtag(tx)
	if err != nil {
		return err
	}
	// Apply a copy of the row with a change vector of the current epoch. The merge leaves the data
	// unchanged, and adds the entry of that epoch to the stored row.
	item.Row = replaceRowVector(item.Kind, &r, string(vector))
	return s.applyExtensionRow(tx, item)
}

// reissueAttachments gives a change vector of the current epoch to each of a document's attachments
// written in the ended epoch with an etag above end.Etag. A write that was lost in the rollback had
// the same etag. If an attachment kept its old vector, a lost version of the document would
// therefore seem to have seen the attachment and deleted it; see mergeAttachments.
func (s *Store) reissueAttachments(tx *storage.WriteTx, id string, end changevector.Entry) error {
	key := foldID(id)
	var toReissue []Attachment
	for a, err := range s.attachments.All(tx, key) {
		if err != nil {
			return err
		}
		vector, err := changevector.Parse(a.ChangeVector)
		if err != nil {
			return err
		}
		if vector.Etag(end.Tag, end.DatabaseID) > end.Etag {
			toReissue = append(toReissue, a)
		}
	}
	// s.attachments.Put releases the content reference of the row that it replaces, so each new row
	// needs a reference of its own.
	if err := s.addContentRefs(tx, toReissue); err != nil {
		return err
	}
	for _, a := range toReissue {
		etag, vector, err := s.AllocateEtag(tx)
		if err != nil {
			return err
		}
		a.Etag, a.ChangeVector = etag, string(vector)
		if err := s.attachments.Put(tx, key, a); err != nil {
			return err
		}
	}
	return nil
}
