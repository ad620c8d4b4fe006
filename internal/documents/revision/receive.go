package revision

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file stores revisions that were made elsewhere: on another replica, or in the source of a dump.

// Merge stores a revision from another replica, and reports whether that changed anything. settled
// is the sender's settled vector.
//
// Replicas may each create a revision of the same version: one when the version is written, another
// when it loses against a later one. They are merged, so that all replicas end up with the same one.
func (h *History) Merge(r *Revision, settled changevector.Vector) (bool, error) {
	stored, isStored, err := h.store.Find(h.tx, h.prefix, r.Vector, typeOf(r.Flags))
	if err != nil {
		return false, err
	}
	if isStored {
		key, err := keyOfRow(h.tx, stored)
		if err != nil {
			return false, err
		}
		hasNewCollection, err := h.mergeCollections(r, stored)
		if isNew := r.mergeWith(stored, key); err != nil || !isNew && !hasNewCollection {
			return false, err
		}
		replaced := docrow.Etag(stored)
		if err := h.insertInCausalOrder(r); err != nil {
			return false, err
		}
		return true, h.remove(replaced)
	}
	if r.Key.IsZero() {
		if err := h.placeByTime(r); err != nil {
			return false, err
		}
	}
	if isRemoved, err := h.isStillRemoved(r, settled); isRemoved || err != nil {
		return false, err
	}
	return true, h.insertInCausalOrder(r)
}

// insertInCausalOrder is like Insert, and raises the keys that would put a version before one of its
// ancestors. That is rare: the writer must have had the replaced document but not yet its revision,
// whose key must have been raised. A raised revision is sent to the other replicas again.
func (h *History) insertInCausalOrder(r *Revision) error {
	found, err := h.findRelatives(r.lineage())
	if err != nil {
		return err
	}
	if !found.ancestor.IsZero() && r.Key.Compare(found.ancestor) <= 0 {
		r.Key = r.Key.After(found.ancestor)
		r.Flags |= docrow.Late
	}
	if err := h.Insert(r); err != nil {
		return err
	}
	previous := r.Key
	for _, descendant := range slices.Backward(found.descendants) {
		if descendant.key.Compare(previous) > 0 {
			break
		}
		previous = descendant.key.After(previous)
		if err := h.changeKey(descendant.etag, previous); err != nil {
			return err
		}
	}
	return nil
}

// Resend stores the revision with an etag and a key again, so that it is sent even to the replicas that
// know its writes.
func (s *Store) Resend(tx *storage.WriteTx, id string, etag int64, key Key) error {
	return s.documents.UpdateHistory(tx, id, func(h *History) error { return h.changeKey(etag, key) })
}

// changeKey stores a revision again under another key.
func (h *History) changeKey(etag int64, key Key) error {
	row, err := h.store.indexedRow(h.tx, h.prefix, etag)
	if err != nil {
		return err
	}
	d, err := h.store.documents.Decode(h.tx, &row)
	if err != nil {
		return err
	}
	r := Revision{
		ID: d.ID, Vector: []byte(d.ChangeVector), Ticks: docrow.Ticks(&row), Key: key,
		Flags: flagsOf(&row)&^docrow.BeginsCommand | docrow.Late, IsSnapshot: true,
		Collection: []byte(d.Collection), CollectionKey: docrow.KeyPrefix(d.Collection), Body: bytes.Clone(d.Data),
	}
	_, r.Lists, _ = docrow.DecodeFlags(bytes.Clone(row.Field(docrow.FieldFlags)))
	if err := h.Insert(&r); err != nil {
		return err
	}
	return h.remove(etag)
}

// mergeCollections gives r the higher collection of two delete revisions of one version, and reports
// whether that is its own. They differ if a cluster-wide delete has met other documents on each replica.
func (h *History) mergeCollections(r *Revision, stored *table.Row) (isNew bool, err error) {
	order := bytes.Compare(r.CollectionKey, stored.Field(docrow.FieldCollectionKey))
	if !isDelete(stored) || order >= 0 {
		return isDelete(stored) && order > 0, nil
	}
	d, err := h.store.documents.Decode(h.tx, stored)
	r.Collection, r.CollectionKey = []byte(d.Collection), docrow.KeyPrefix(d.Collection)
	r.Body = bytes.Clone(d.Data)
	return false, err
}

// mergeWith merges the stored revision of the same version into r, and reports whether r adds anything
// to it. It unites the flags, and takes the key and each list from the side where it sorts higher.
func (r *Revision) mergeWith(stored *table.Row, key Key) (isNew bool) {
	const ignored = docrow.HasExtensions | docrow.BeginsCommand | docrow.Late
	flags := flagsOf(stored) &^ ignored
	isNew = r.Flags&^ignored&^flags != 0
	// The merged revision must reach even the replicas that know the writes in its change vector.
	r.Flags |= flags | docrow.Late

	if !r.Key.IsZero() && r.Key.Compare(key) > 0 {
		isNew = true
	} else {
		r.Key = key
	}
	_, lists, _ := docrow.DecodeFlags(stored.Field(docrow.FieldFlags))
	for _, list := range [...]struct{ given, stored *[]byte }{
		{&r.Lists.Attachments, &lists.Attachments},
		{&r.Lists.Counters, &lists.Counters},
		{&r.Lists.TimeSeries, &lists.TimeSeries},
	} {
		if bytes.Compare(*list.given, *list.stored) > 0 {
			isNew = true
		} else {
			*list.given = bytes.Clone(*list.stored)
		}
	}
	return isNew
}

// TrimReceived applies the retention policy after r has arrived from a database that does not do so
// for this replica: one outside the group, or one at an earlier cluster version.
func (h *History) TrimReceived(r *Revision) error {
	collection, err := h.newestCollection()
	if err != nil {
		return err
	}
	// The importing replica does not apply the limit for conflict revisions either, and the
	// configuration in a dump takes effect only after its revisions.
	const otherCauses = docrow.Conflicted | docrow.Resolved | docrow.Forced
	isImported := r.Flags&(docrow.Late|otherCauses) == docrow.Late && !changevector.IsReceived(r.Vector)
	if isImported {
		return h.Trim(h.cfg.RevisionPolicy(collection))
	}
	return h.Trim(h.cfg.ConflictRetention(collection))
}

// Restore stores a revision from a backup. Backups of earlier releases have no keys, and their order
// is that of the file.
func (h *History) Restore(r *Revision) error {
	if !r.Key.IsZero() {
		return h.Insert(r)
	}
	r.Key = KeyAt(r.Ticks)
	return h.Append(r)
}

// RecordsDeleteOf reports whether an import has already recorded the delete of the stored document,
// which is given as a revision and by its etag. It is false if the document would be missing from the
// history, although the policy would keep it.
func (h *History) RecordsDeleteOf(current *Revision, etag int64) (bool, error) {
	newest, found, err := first(h.store.ordered(h.tx, h.prefix, newestFirst))
	if !found || !isDelete(&newest.Row) || docrow.Etag(&newest.Row) < etag || docrow.Ticks(&newest.Row) <= current.Ticks {
		return false, err
	}
	policy := h.cfg.RevisionPolicy(current.CollectionKey)
	if has, err := h.store.hasVersion(h.tx, h.prefix, current.Vector, Puts); has || err != nil || !policy.KeepsAny() {
		return err == nil, err
	}
	isKept, err := h.wouldKeep(current, policy)
	return !isKept, err
}

// ImportCurrent stores the revision from a dump that matches the stored document, unless that has a
// revision. r must have the document's change vector. importTicks is the time by which the document
// competes with concurrent versions, or 0 if that is its own time.
func (h *History) ImportCurrent(r *Revision, importTicks int64) (isStored bool, err error) {
	if has, err := h.store.hasVersion(h.tx, h.prefix, r.Vector, Puts); has || err != nil {
		return false, err
	}
	times := cmp.Or(r.Key, KeyAt(r.Ticks))
	r.Key = NewKey(r.Vector, times.Rank, times.Ticks)
	if err := h.rankImported(r, importTicks); err != nil {
		return false, err
	}
	if err := h.SaveCurrent(r); err != nil {
		return false, err
	}
	return true, h.Trim(h.cfg.RevisionPolicy(r.CollectionKey))
}

// ImportPast stores any other revision from a dump, unless it is already stored, or the policy would
// remove it at once. A repeated revision (see PortableOrder) is recognized only by its change vector.
func (h *History) ImportPast(r *Revision) (isStored bool, err error) {
	if has, err := h.store.hasVersion(h.tx, h.prefix, r.Vector, typeOf(r.Flags)); has || err != nil {
		return false, err
	}
	if has, err := h.hasEqual(r); has || err != nil {
		return false, err
	}
	if err := h.placeByTime(r); err != nil {
		return false, err
	}
	policy, err := h.policyWith(r)
	if err != nil {
		return false, err
	}
	if isKept, err := h.wouldKeep(r, policy); !isKept || err != nil {
		return false, err
	}
	if err := h.avoidRemovals(r); err != nil {
		return false, err
	}
	// Other replicas may know the writes in the vector, if the dump is from this database.
	r.Flags |= docrow.Late
	if err := h.insertInCausalOrder(r); err != nil {
		return false, err
	}
	return true, h.Trim(policy)
}

// policyWith returns the active policy that limits the history once r is part of it, or nil.
func (h *History) policyWith(r *Revision) (*docpolicy.Revisions, error) {
	collection, err := h.configuredCollection()
	if err != nil || collection != nil {
		return h.cfg.RevisionPolicy(collection), err
	}
	newest, found, err := first(h.store.ordered(h.tx, h.prefix, newestFirst))
	if found && newest.key.Compare(r.Key) > 0 {
		return h.cfg.RevisionPolicy(newest.Field(docrow.FieldCollectionKey)), nil
	}
	return h.cfg.RevisionPolicy(r.CollectionKey), err
}

// hasEqual reports whether an imported revision is stored under another change vector. That is the
// case if it was the current version during an earlier import.
func (h *History) hasEqual(r *Revision) (bool, error) {
	if r.IsRepeated {
		return false, nil
	}
	scanned, older := 0, 0
	for row, err := range h.store.ordered(h.tx, h.prefix, newestFirst) {
		if err != nil {
			return false, err
		}
		scanned++
		ticks := docrow.Ticks(&row.Row)
		if ticks < r.Ticks {
			older++
		}
		if scanned > duplicateScanMax || older > olderDuplicateScanMax {
			break
		}
		if ticks != r.Ticks || !typeOf(r.Flags).match(&row.Row) {
			continue
		}
		d, err := h.store.documents.Decode(h.tx, &row.Row)
		if err != nil || bytes.Equal(d.Data, r.Body) && haveSameLists(&d.Extensions, &r.Lists) {
			return err == nil, err
		}
	}
	return false, nil
}

func haveSameLists(a, b *docrow.Extensions) bool {
	return bytes.Equal(a.Attachments, b.Attachments) && bytes.Equal(a.Counters, b.Counters) &&
		bytes.Equal(a.TimeSeries, b.TimeSeries)
}
