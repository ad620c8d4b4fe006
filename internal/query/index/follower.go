package index

import "github.com/rookerydb/rookery/internal/storage"

// Follower is the position of an index in the change feed. Callers use it to decide which
// tombstones can be purged.
type Follower struct {
	Name   string // the name under which the index is listed
	Etag   int64  // the index needs no tombstones up to this etag
	Status string // Running, Paused, Disabled, or Error
}

// Followers returns the position of each index, sorted by name, relative to documentsTx, a snapshot
// of the document store. Until ApplyDefinitions has been called, the set does not know its indexes,
// and known is false.
func (s *Set) Followers(documentsTx storage.Tx) (list []Follower, known bool, err error) {
	lastEtag, err := s.store.LastEtag(documentsTx)
	if err != nil {
		return nil, false, err
	}
	s.mu.Lock()
	known = s.opened
	l := s.list.Load()
	s.mu.Unlock()
	for _, x := range l.listed {
		etag, err := x.tombstoneHorizon(documentsTx, lastEtag)
		if err != nil {
			return nil, known, err
		}
		f := Follower{Name: x.name, Etag: etag, Status: x.Status()}
		if status, _ := x.currentStatus(); status.err != nil {
			f.Status = "Error"
		}
		list = append(list, f)
	}
	return list, known, nil
}

// tombstoneHorizon returns the etag after which the index still needs tombstones. It needs only the
// unprocessed tombstones of the collections that it follows, so an idle or disabled index does not
// prevent the tombstones of other collections from being purged. lastEtag is the last etag in
// documentsTx.
//
// The caller must have opened documentsTx before the call. A batch that starts afterwards then has
// a snapshot that is at least as new, and so never needs an earlier tombstone.
func (x *Index) tombstoneHorizon(documentsTx storage.Tx, lastEtag int64) (int64, error) {
	x.mu.Lock()
	p, inBatch, indexedEtag := x.progress, x.inBatch, x.indexedEtag
	x.mu.Unlock()
	// The cursors are unknown, or the running batch may add cursors for more collections. The index
	// may therefore need the unindexed tombstones of any collection.
	if p == nil || inBatch {
		return min(indexedEtag, lastEtag), nil
	}
	for _, c := range p.cursors {
		for removed, err := range x.set.store.RemovedDocuments(documentsTx, c.collection, c.tombstoneEtag) {
			if err != nil {
				return 0, err
			}
			lastEtag = min(lastEtag, removed.Etag-1)
			break
		}
	}
	return lastEtag, nil
}

// setInBatch records whether a batch is in progress.
func (x *Index) setInBatch(inBatch bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.inBatch = inBatch
}
