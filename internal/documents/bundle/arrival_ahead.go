package bundle

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// A change from outside may name writes of this group that are not here: they are on their way from another replica, or were lost with it, or are made up. Stored as it is, a made-up one
// would have the real writes count as old.

// bounds are the writes of this group that a change may name.
type bounds struct {
	has     changevector.Vector // a version
	own     string
	ownLast int64 // no write of this replica has a higher etag, not even a lost one
	vouched []string
}

func (b *bounds) isAhead(e changevector.Entry) bool {
	limit := b.has.Etag(e.Tag, e.DatabaseID)
	switch e.Tag {
	case changevector.HolderTag:
		return false
	case changevector.ForeignTag:
		// A write of an epoch that has ended may have been lost here, and cannot hide a later one.
		if changevector.SameReplica(e.DatabaseID, b.own) {
			return e.Etag > b.ownLast || e.DatabaseID == b.own && e.Etag > limit
		}
		isVouched := slices.ContainsFunc(b.vouched, func(id string) bool { return changevector.SameReplica(id, e.DatabaseID) })
		return isVouched && e.Etag > b.has.Latest(e.Tag, e.DatabaseID).Etag
	default:
		return e.Etag > limit && limit > 0 && b.vouched != nil
	}
}

// trim returns v as far as it is within the bounds.
func (b *bounds) trim(v changevector.Vector) (trimmed changevector.Vector) {
	for _, e := range v {
		if b.isAhead(e) {
			e.Etag = b.has.Etag(e.Tag, e.DatabaseID)
		}
		if e.Etag > 0 {
			trimmed = append(trimmed, e)
		}
	}
	return trimmed
}

// credible returns the arrivals as they may be stored. Should a write that was trimmed come after all, it meets its successor as a conflict, and loses by its time.
func (s *Store) credible(tx storage.Tx, f *Foreign) ([]Arrival, error) {
	known, err := s.Known(tx)
	if err != nil || planted.Is(planted.TrustForeign) {
		return f.Arrivals, err
	}
	made, err := s.Made(tx)
	if err != nil {
		return nil, err
	}
	next, err := s.NextEtag(tx)
	if err != nil {
		return nil, err
	}
	b := bounds{has: changevector.Merge(known, made).Version(), own: s.WriterID(), ownLast: next - 1, vouched: f.Vouched}
	list := make([]Arrival, 0, len(f.Arrivals))
	for _, a := range f.Arrivals {
		i := slices.IndexFunc(a.writes, b.isAhead)
		switch {
		case i < 0:
			list = append(list, a)
		case f.Trims && a.Kind != Counters:
			a.vector, a.Attachments = b.trim(a.vector), slices.Clone(a.Attachments)
			origin, _ := changevector.Parse(a.Origin.Vector) // Inspect has parsed it
			if origin = b.trim(origin); len(origin) == 0 {
				a.DropOrigin()
			}
			a.Origin.Vector = origin.String()
			for j := range a.Attachments {
				v, _ := changevector.Parse(a.Attachments[j].ChangeVector) // Inspect has read it
				a.Attachments[j].ChangeVector = b.trim(v).String()
			}
			if len(a.vector.Version()) > 0 {
				list = append(list, a)
			}
		case !f.Trims || !changevector.SameReplica(a.writes[i].DatabaseID, b.own): // counters have sums up to those writes. Of this copy they are surely made up, and left out
			return nil, &AheadError{ID: a.Owner, Entry: a.writes[i]}
		}
	}
	return list, nil
}

// AheadError reports a change from outside that claims to contain a write of this group which is not here.
type AheadError struct {
	ID    string
	Entry changevector.Entry
}

// Kind implements the fault package's contract.
func (e *AheadError) Kind() fault.Kind { return fault.Invalid }

func (e *AheadError) Error() string {
	return fmt.Sprintf("the change of %q claims to contain write %d of this database's replica %s, which this node does not have: "+
		"if that replica is down, replication continues when it returns or is removed", e.ID, e.Entry.Etag, e.Entry.DatabaseID)
}
