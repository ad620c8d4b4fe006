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

// Foreign is a batch from outside the group.
type Foreign struct {
	Arrivals []Arrival
	// Vouched are other replicas of this group. The batch may speak of no write of theirs, nor of the cluster's decisions, beyond what is known here. For this copy that always holds.
	Vouched []string
	// Trims takes such writes out of change vectors, in place of an *AheadError.
	Trims bool
	// Delivered is the etag up to which the sender has got the changes of this copy, if it gets any.
	Delivered int64
}

// Receive stores what has come from outside the group, as Apply does. Each row that it writes gets an entry of this copy (changevector.ReceivedTag), by which the group passes it on and
// keeps track of it. Nothing that the other side says enters what this copy knows.
//
// *AheadError; *VectorSizeError when a row would name too many replicas. After an error, drop tx.
func (s *Store) Receive(tx *storage.WriteTx, f *Foreign) error {
	began, err := s.LastEtag(tx)
	if err != nil {
		return err
	}
	list, err := s.credible(tx, f)
	if err != nil {
		return err
	}
	for _, ofPast := range [...]bool{false, true} { // documents first: the revision of a state takes over its change vector
		for i := range list {
			if a := &list[i]; ofPast == (a.Kind == Revisions || a.Kind == RemovedRevisions) {
				a.sender.Has = f.Delivered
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
	return s.Learn(tx, changevector.Vector{}.With(changevector.ReceivedTag, last, s.WriterID()))
}

func (s *Store) receive(tx *storage.WriteTx, a *Arrival, began int64) error {
	if docstore.IsHiLo(a.Owner) {
		return s.RaiseHiLo(tx, a.ID, a.Data)
	}
	if a.isCleanup { // the sender's delete has lost here if the document exists
		if exists, err := s.Exists(tx, foldID(a.Owner)); err != nil || exists {
			return err
		}
	}
	next, err := s.NextEtag(tx)
	if err != nil {
		return err
	}
	id := s.WriterID()
	item, vector := a.Item, a.vector
	if !s.StoresOrigins() {
		item.DropOrigin()
	}
	if !planted.Is(planted.ReceiveUnmarked) {
		vector = vector.With(changevector.ReceivedTag, next, id)
	}
	if a.Kind == Revisions {
		state, ok, err := s.VectorOfState(tx, a.ID, a.vector)
		if err != nil {
			return err
		}
		if ok {
			vector = state
		}
		isHolder := func(e changevector.Entry) bool {
			return e.Tag == changevector.HolderTag && !slices.Contains(a.vector, e)
		}
		if vector.Etag(changevector.ReceivedTag, id) <= began || slices.ContainsFunc(vector, isHolder) { // others have all that the vector tells, and yet not this
			_, lists, _ := docrow.DecodeFlags(item.Row)
			item.Row = docrow.AppendFlags(nil, item.Flags|docrow.Late, lists)
		}
	}
	item.ChangeVector, item.arrives = vector.String(), true
	if a.Kind == Revisions && len(item.ChangeVector) > ForeignVectorBytesMax && vector.Etag(changevector.ReceivedTag, id) >= next {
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

// VectorSizeError reports a document that too many replicas have written.
type VectorSizeError struct{ ID string }

// Kind implements the fault package's contract.
func (e *VectorSizeError) Kind() fault.Kind { return fault.TooLarge }

func (e *VectorSizeError) Error() string {
	return fmt.Sprintf("too many replicas have written %q: the change vector of a document may have %d bytes, that of counters or time series %d entries. "+
		"Give each database documents of its own, and leave this one out by a path", e.ID, ForeignVectorBytesMax, ForeignEntriesMax)
}
