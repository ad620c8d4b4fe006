package bundle

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Receive stores what has come from outside the group, as Apply does. Each row that it writes gets an entry of this copy (changevector.ReceivedTag), by which the group passes it on and
// keeps track of it. Nothing that the other side says enters what this copy knows.
//
// The items may speak of no write that this copy has not made. With vouched, neither may they of those replicas, or of the cluster's decisions, beyond what is known here: *AheadError.
// *VectorSizeError when a row would name too many. After an error, drop tx.
func (s *Store) Receive(tx *storage.WriteTx, list []Arrival, vouched []string) error {
	began, err := s.LastEtag(tx)
	if err != nil {
		return err
	}
	if err := s.checkAhead(tx, list, vouched); err != nil {
		return err
	}
	for _, ofPast := range [...]bool{false, true} { // documents first: the revision of a state takes over its change vector
		for i := range list {
			if a := &list[i]; ofPast == (a.Kind == Revisions || a.Kind == RemovedRevisions) {
				if err := s.receive(tx, a, began); err != nil {
					return fmt.Errorf("change of %q from another database: %w", a.Owner, err)
				}
			}
		}
	}
	last, err := s.LastEtag(tx)
	if err != nil || last == began {
		return err
	}
	if err := s.checkSizes(tx, began); err != nil {
		return err
	}
	_, id := s.Owner()
	return s.Learn(tx, changevector.Vector{}.With(changevector.ReceivedTag, last, id))
}

func (s *Store) receive(tx *storage.WriteTx, a *Arrival, began int64) error {
	if docstore.IsHiLo(a.Owner) {
		return s.RaiseHiLo(tx, a.ID, a.Data)
	}
	last, err := s.LastEtag(tx)
	if err != nil {
		return err
	}
	_, id := s.Owner()
	item, vector := a.Item, a.vector
	if !planted.Is(planted.ReceiveUnmarked) {
		vector = vector.With(changevector.ReceivedTag, last+1, id)
	}
	if a.Kind == Revisions {
		state, ok, err := s.VectorOfState(tx, a.ID, a.vector)
		if err != nil {
			return err
		}
		if ok {
			vector = state
		}
		isHolder := func(e changevector.Entry) bool { return e.Tag == changevector.HolderTag && !slices.Contains(a.vector, e) }
		if vector.Etag(changevector.ReceivedTag, id) <= began || slices.ContainsFunc(vector, isHolder) { // others have all that the vector tells, and yet not this
			_, lists, _ := docrow.DecodeFlags(item.Row)
			item.Row = docrow.AppendFlags(nil, item.Flags|docrow.Late, lists)
		}
	}
	item.ChangeVector, item.arrives = vector.String(), true
	if a.Kind == Revisions && len(item.ChangeVector) > ForeignVectorBytesMax && vector.Etag(changevector.ReceivedTag, id) > last {
		return &VectorSizeError{ID: a.Owner}
	}
	if a.Kind.isPart() {
		r, _, err := row.Decode(item.Row)
		if err != nil {
			return err
		}
		item.Row = withVector(a.Kind, &r, item.ChangeVector)
	}
	return s.Apply(tx, &item, nil)
}

// checkAhead refuses made-up writes of this group: its real ones would count as old.
func (s *Store) checkAhead(tx storage.Tx, list []Arrival, vouched []string) error {
	known, err := s.Known(tx)
	if err != nil || planted.Is(planted.TrustForeign) {
		return err
	}
	made, err := s.Made(tx)
	if err != nil {
		return err
	}
	has := changevector.Merge(known, made).Version()
	_, own := s.Owner()
	for i := range list {
		for _, e := range list[i].writes {
			limit := has.Etag(e.Tag, e.DatabaseID)
			isOurs := e.Tag == changevector.ForeignTag && (e.DatabaseID == own || slices.Contains(vouched, e.DatabaseID)) || e.Tag != changevector.ForeignTag && vouched != nil && limit > 0
			if isOurs && e.Etag > limit {
				return &AheadError{ID: list[i].Owner, Entry: e}
			}
		}
	}
	return nil
}

// checkSizes looks at the change vectors of what was written after an etag.
func (s *Store) checkSizes(tx storage.Tx, after int64) error {
	for c, err := range s.Feed(tx, after, KindsOf(Documents, Tombstones, Conflicts, Counters, TimeSeries, DeletedRanges)) {
		if err != nil {
			return err
		}
		if text := c.VectorText(); !c.Kind.isPart() && len(text) > ForeignVectorBytesMax || bytes.Count(text, []byte{','}) >= ForeignEntriesMax {
			return &VectorSizeError{ID: c.DocumentID()}
		}
	}
	return nil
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

// VectorSizeError reports a document that too many replicas have written.
type VectorSizeError struct{ ID string }

// Kind implements the fault package's contract.
func (e *VectorSizeError) Kind() fault.Kind { return fault.TooLarge }

func (e *VectorSizeError) Error() string {
	return fmt.Sprintf("too many replicas have written %q: the change vector of a document may have %d bytes, that of counters or time series %d entries. "+
		"Give each database documents of its own, and leave this one out by a path", e.ID, ForeignVectorBytesMax, ForeignEntriesMax)
}
