package docstore

import (
	"cmp"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// A ClusterMerger is what ApplyClusterWrite needs from the store of the attachments.
type ClusterMerger interface {
	// MergeVersion calls Store.Apply, and merges the attachments of the two versions.
	MergeVersion(tx *storage.WriteTx, in IncomingVersion) error
	// HasContents reports whether the contents of all attachments in a list are stored.
	HasContents(tx storage.Tx, list []byte) (bool, error)
}

// ApplyClusterWrite applies a committed cluster-wide write. It is idempotent, and never rejects it.
func (s *Store) ApplyClusterWrite(tx *storage.WriteTx, in *ClusterWrite, merger ClusterMerger) error {
	if in.Version == nil {
		return s.replayClusterWrite(tx, in)
	}
	replaced, err := changevector.Parse(in.Version.Replaces)
	if err != nil {
		return err
	}
	a := clusterApplier{
		ClusterWrite: in, store: s, tx: tx, merger: merger,
		vector: changevector.Merge(replaced, in.Tx.commonEntries()),
	}
	if err := a.prepare(); err != nil {
		return err
	}
	switch {
	case a.isSuperseded:
		return nil
	case a.replacesUnseenTransaction:
		return s.replayClusterWrite(tx, in)
	case in.Version.Flags&docrow.Redundant != 0 && !a.hadUnseenDocument && mutation.Is(mutation.SkipClusterTombstone):
		return nil
	case !a.hasArrived:
		if err := merger.MergeVersion(tx, a.incoming()); err != nil {
			return err
		}
	}
	return a.updateHistory()
}

// clusterApplier applies one write that has a ClusterVersion.
type clusterApplier struct {
	*ClusterWrite
	store  *Store
	tx     *storage.WriteTx
	merger ClusterMerger
	vector changevector.Vector // the change vector of the new version, and of its revisions

	// The remaining fields describe the head before the write.
	hadUnseenDocument         bool // it was a document that the proposer had not seen
	hasArrived                bool // replication has delivered the version
	isSuperseded              bool // it has delivered a later one
	replacesUnseenTransaction bool // see ClusterTx.replacesUnseenTransaction
}

// prepare examines the head, and makes the changes that must precede its replacement.
func (a *clusterApplier) prepare() error {
	w, err := a.store.startWriteOf(a.tx, a.ID, withoutBody)
	defer w.release()
	if err != nil {
		return err
	}
	local, err := changevector.Parse(string(w.old.Vector))
	if err != nil {
		return err
	}
	included := w.lastIncludedClusterTx(&w.old.Version, &a.Tx)
	isLive := w.old.State == version.Live
	a.hadUnseenDocument = isLive && !changevector.IncludesWritesText(a.Version.Replaces, string(w.old.Vector))
	a.hasArrived = included >= a.Tx.Index
	a.isSuperseded = included > a.Tx.Index || a.hasArrived && w.old.Ticks != timeToTicks(a.Tx.At)
	// The transaction could lose to that one, although it may have been committed later.
	a.replacesUnseenTransaction = !a.hasArrived && (w.old.Exists() || a.Data != nil) && a.Tx.replacesUnseenTransaction(local)
	if a.isSuperseded || a.replacesUnseenTransaction {
		return nil
	}
	if err := a.savePrevious(w); err != nil {
		return err
	}
	if err := a.deleteExtensions(w); err != nil {
		return err
	}
	return w.saveEtags()
}

// savePrevious saves the replaced document, if the proposer asks for that and this replica holds it.
func (a *clusterApplier) savePrevious(w *write) error {
	plan := a.Version
	if plan.Previous == version.DiscardPrevious || w.old.State != version.Live {
		return nil
	}
	if !changevector.HaveSameWrites(w.old.Vector, []byte(plan.Replaces)) {
		return nil
	}
	if err := w.readBody(a.store, a.tx); err != nil {
		return err
	}
	v := w.old.Version
	v.Vector, v.Lists = []byte(plan.PreviousVector), plan.Lists
	v.Flags |= docrow.Late
	if plan.Previous == version.ForcePrevious {
		v.Flags |= docrow.Forced
	}
	return a.addRevision(w, &v, plan.After)
}

// deleteExtensions deletes the counters and time series of a deleted document. A replica that has
// rows which the proposer lacked leaves that to the proposer, because they may belong to a later
// document with the same ID that has yet to arrive.
func (a *clusterApplier) deleteExtensions(w *write) error {
	if a.Version.DeletedExtensions == "" {
		return nil
	}
	stored, hasAny, err := w.extensionsVector(a.tx)
	if err != nil || !hasAny {
		return err
	}
	if a.Version.Proposer != a.store.tag && !changevector.IncludesWritesText(a.Version.DeletedExtensions, stored.String()) {
		return nil
	}
	return a.store.extensionStore.OnDocumentDeleted(a.tx, w.key, Extensions{}, w)
}

// incoming returns the version to merge.
//
// A version that keeps attachments cannot claim the writes that added them, because this replica may
// lack their contents. It has only the entries of the transaction, and gains the rest, with the
// attachments, by merging with the version that it replaces. Its origin shows that it had seen that one.
func (a *clusterApplier) incoming() IncomingVersion {
	in := IncomingVersion{
		ID: a.Version.ID, ChangeVector: a.vector.String(), At: a.Tx.At, Origin: a.Tx.origin(),
		Flags: a.Version.Flags, Collection: a.Version.DeletedFrom, Data: a.Data, Seen: a.vector,
	}
	if a.Tx.Base != nil {
		base, _ := changevector.Parse(*a.Tx.Base) // ClusterTxBase has produced it.
		in.Seen = changevector.Merge(in.Seen, base)
	}
	if in.Flags&HasAttachments != 0 {
		in.Origin.Vector = a.vector.WithoutHolders().String()
		in.ChangeVector = a.Tx.commonEntries().String()
	}
	return in
}

// updateHistory adds and removes the revisions that the proposer has chosen.
func (a *clusterApplier) updateHistory() error {
	plan := a.Version
	w, err := a.store.startWriteOf(a.tx, a.ID, withoutBody)
	defer w.release()
	if err == nil && plan.PurgesHistory {
		err = w.history().PurgeBefore(a.vector)
	}
	if err != nil {
		return err
	}
	v := version.Version{ID: plan.ID, Vector: a.vector.AppendText(nil), Ticks: timeToTicks(a.Tx.At)}
	key := revision.NewKey(v.Vector, v.Ticks, v.Ticks).After(plan.After)
	// A delete may remove a document that its proposer had not seen, whose history must show that too.
	endsOtherHistory := a.Data == nil && !plan.PurgesHistory && a.hadUnseenDocument && w.old.HasHistory
	if (plan.DeleteRevision || endsOtherHistory) && !a.hasArrived {
		deleted := v
		deleted.Flags = DeleteRevision
		if err := w.setContent(a.tx, &deleted, nil, cmp.Or(plan.DeletedFrom, string(w.old.Collection))); err != nil {
			return err
		}
		if err := a.addRevision(w, &deleted, key); err != nil {
			return err
		}
	}
	if plan.PutRevision != 0 {
		v.Flags = plan.PutRevision
		if plan.DeletedFrom == "" {
			v.Lists = plan.Lists
		} else {
			key = key.After(key)
		}
		if err := w.setContent(a.tx, &v, a.Data, ""); err != nil {
			return err
		}
		if err := a.addRevision(w, &v, key); err != nil {
			return err
		}
	}
	if err := w.history().ApplyTrim(plan.Trim); err != nil {
		return err
	}
	return w.finishHistory()
}

// addRevision stores the revision of v, unless this replica lacks the contents of its attachments.
// Replication then delivers it.
func (a *clusterApplier) addRevision(w *write, v *version.Version, key revision.Key) error {
	if hasContents, err := a.merger.HasContents(a.tx, v.Lists.Attachments); !hasContents || err != nil {
		return err
	}
	r := w.revisionOf(v)
	r.Key, r.IsSnapshot = key, true
	return w.history().InsertIfNew(r)
}
