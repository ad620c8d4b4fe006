package index

import "github.com/rookerydb/rookery/internal/storage"

// Follower is the position of an index in the change feed. Callers use it to decide which
// tombstones can be purged.
type Follower struct {
	Name   string // the name under which the index is listed
	Upto   int64  // the index needs no tombstones up to this etag
	Status string // Running, Paused, Disabled, or Error
}

// Followers returns the position of each index in the snapshot documents, sorted by name. known is
// false until ApplyDefinitions has been called.
func (s *Set) Followers(documents storage.Tx) (list []Follower, known bool, err error) {
	last, err := s.store.LastEtag(documents)
	if err != nil {
		return nil, false, err
	}
	s.changing.Lock()
	known = s.opened
	l := s.list.Load()
	s.changing.Unlock()
	for _, x := range l.listed {
		upto, err := x.needsAfter(documents, last)
		if err != nil {
			return nil, known, err
		}
		f := Follower{Name: x.name, Upto: upto, Status: x.Status()}
		if now, _ := x.standingNow(); now.err != nil {
			f.Status = "Error"
		}
		list = append(list, f)
	}
	return list, known, nil
}

// tombstoneHorizon returns the etag after which the index still needs tombstones. It needs only the
// unprocessed tombstones of the collections that it follows, so an idle or disabled index does not
// hold back tombstones of other collections.
//
// The caller must have opened documents before the call. A batch that starts afterwards then has a
// snapshot that is at least as new, and cannot come to need an earlier tombstone.
func (x *Index) needsAfter(documents storage.Tx, last int64) (int64, error) {
	x.mu.Lock()
	p, reads, upto := x.progress, x.reads, x.upto
	x.mu.Unlock()
	if p == nil || reads { // the running batch may start to follow more collections
		return min(upto, last), nil
	}
	for _, c := range p.cursors {
		for g, err := range x.set.store.Gone(documents, c.collection, c.gone) {
			if err != nil {
				return 0, err
			}
			last = min(last, g.Etag-1)
			break
		}
	}
	return last, nil
}

// setInBatch records whether a batch is in progress.
func (x *Index) setReads(reads bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.reads = reads
}
