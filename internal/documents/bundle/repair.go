package bundle

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Repairer turns what a replica stores into new writes, which replication then delivers even to the
// replicas that claim to have the original ones. See ADR 0177. After an error, the caller must roll back.
type Repairer struct{ store *Store }

// NewRepairer returns a Repairer for s.
func NewRepairer(s *Store) Repairer { return Repairer{store: s} }

// SaveLoser stores a document as a conflict revision, and returns the revision's change vector. That is a
// new one, because another replica may have other content under the document's own.
func (r Repairer) SaveLoser(tx *storage.WriteTx, id string) (string, error) {
	doc, found, err := r.store.Get(tx, id)
	if !found {
		return "", err
	}
	revision := docstore.RestoredRevision{
		ID: doc.ID, At: doc.LastModified, Flags: docrow.Revision | docrow.Conflicted, Data: bytes.Clone(doc.Data),
		Extensions: docstore.Extensions{Attachments: bytes.Clone(doc.Extensions.Attachments)}, From: docstore.FromReplica,
	}
	if revision.ChangeVector, err = r.nextVector(tx, doc.ChangeVector); err != nil {
		return "", err
	}
	_, _, err = r.store.RestoreRevision(tx, revision, nil)
	return revision.ChangeVector, err
}

// Supersede writes the document or tombstone with the given etag again, as the successor of the versions
// with the given change vectors. It keeps its time, and so loses to a concurrent write of a client.
func (r Repairer) Supersede(tx *storage.WriteTx, etag int64, vectors []string) error {
	item, found, err := r.itemAt(tx, NewKinds(Documents, Tombstones), etag)
	if !found {
		return err
	}
	item.DropOrigin()
	item.isLocal = true
	if item.ChangeVector, err = r.nextVector(tx, append(slices.Clip(vectors), item.ChangeVector)...); err != nil {
		return err
	}
	return r.store.Apply(tx, &item, nil)
}

// nextVector returns the change vector of a new write that follows the given ones.
func (r Repairer) nextVector(tx *storage.WriteTx, predecessors ...string) (string, error) {
	_, own, err := r.store.AllocateEtag(tx)
	if err != nil {
		return "", err
	}
	var merged changevector.Vector
	for _, text := range append(slices.Clip(predecessors), string(own)) {
		vector, err := changevector.Parse(text)
		if err != nil {
			return "", err
		}
		merged = changevector.Merge(merged, vector)
	}
	return merged.String(), nil
}

func (r Repairer) itemAt(tx storage.Tx, kinds Kinds, etag int64) (item Item, found bool, err error) {
	change, found, err := r.store.changeAt(tx, kinds, etag)
	if !found {
		return Item{}, false, err
	}
	return r.store.MakeItem(tx, change)
}

// RowEtags returns the etags of the rows of a part other than DocumentPart, in ascending order.
func (r Repairer) RowEtags(tx storage.Tx, part Part, id string) (etags []int64, err error) {
	add := func(etag int64, rowErr error) {
		etags = append(etags, etag)
		err = rowErr // Each sequence ends at its first error.
	}
	switch part {
	case CountersPart:
		for c, err := range r.store.counters.AllWithDeleted(tx, foldID(id)) {
			add(c.Etag, err)
		}
	case SeriesPart:
		for row, err := range r.store.series.RowVersions(tx, foldID(id)) {
			add(row.Etag, err)
		}
	default:
		for revision, err := range r.store.Revisions().List(tx, id) {
			add(revision.Etag, err)
		}
	}
	slices.Sort(etags)
	return slices.Compact(etags), err
}

// Resend makes replication send a row from RowEtags again, unless it has been replaced since. The other
// replicas merge it with their own rows.
func (r Repairer) Resend(tx *storage.WriteTx, etag int64) error {
	item, found, err := r.itemAt(tx, NewKinds(Revisions, Counters, TimeSeries, DeletedRanges), etag)
	switch {
	case !found:
		return err
	case item.Kind == Revisions:
		return r.store.Revisions().Resend(tx, item.ID, etag, item.Key)
	}
	return r.store.reissue(tx, &item, changevector.Entry{})
}
