package docstore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file applies the cluster-wide writes whose log entries hold no ClusterVersion: those from before
// cluster version 10, and those of a database with one replica. The replica makes the version itself,
// from what it has stored.

const flagsProperty = "@flags"

// hasArchivedFlag reports whether the @flags of a document say that it is archived.
func hasArchivedFlag(data jsondoc.Doc) bool {
	metadata, _ := data.Root().Field(docrow.MetadataName)
	flags, ok := metadata.Field(flagsProperty)
	return ok && ParseFlags(flags.Str())&Archived != 0
}

// PrepareClusterPut validates a document for a cluster-wide transaction, and returns the document to
// propose. Its @flags records whether it is archived, because all replicas must get the same result,
// whichever version they have when they apply the transaction. ClusterTx.Serial is the exception.
// The caller must check the schema.
func (s *Store) PrepareClusterPut(tx storage.Tx, id string, data jsondoc.Doc) (jsondoc.Doc, error) {
	input, err := version.ParseInput(id, data)
	if err != nil {
		return nil, err
	}
	if input.ArchiveAtErr != nil && s.Config().HasArchival {
		return nil, input.ArchiveAtErr
	}
	row, exists, err := s.documents.Get(tx, FoldCase(id))
	if err != nil {
		return nil, err
	}
	isArchived := exists && rowFlags(&row)&Archived != 0
	if isArchived || s.Config().HasArchival {
		data, err = jsondoc.Remove(data, []string{docrow.MetadataName, version.ArchivedProperty})
	}
	switch {
	case err != nil:
	case isArchived:
		data, err = jsondoc.Set(data, []string{docrow.MetadataName, flagsProperty}, []byte(`"Archived"`))
	case hasArchivedFlag(data):
		data, err = jsondoc.Remove(data, []string{docrow.MetadataName, flagsProperty})
	}
	return data, err
}

// replayClusterWrite puts or deletes a document, unless replication has already delivered the result.
// A put must not fail, because the cluster has committed it. If the document is in another collection,
// it is therefore deleted first.
func (s *Store) replayClusterWrite(tx *storage.WriteTx, in *ClusterWrite) error {
	if !in.IsPending {
		if isApplied, err := s.HasClusterTx(tx, in.ID, &in.Tx); err != nil || isApplied {
			return err
		}
	}
	if in.Data == nil {
		return s.replayClusterDelete(tx, in)
	}
	err := s.replayClusterPut(tx, in)
	if _, isMove := errors.AsType[*CollectionMismatchError](err); !isMove {
		return err
	}
	if err := s.replayClusterDelete(tx, in); err != nil {
		return err
	}
	return s.replayClusterPut(tx, in)
}

// HasClusterTx reports whether the stored state of a document already includes clusterTx.
func (s *Store) HasClusterTx(tx *storage.WriteTx, id string, clusterTx *ClusterTx) (bool, error) {
	w, err := s.startWriteOf(tx, id, withoutBody)
	defer w.release()
	return err == nil && w.hasClusterTx(clusterTx), err
}

// hasClusterTx reports whether the stored document or tombstone already includes clusterTx. That
// happens when another replica applied the transaction first and replicated the result, possibly
// through another group.
//
// If the document is in conflict, it reports whether a conflicting version has superseded the
// result of clusterTx. The result itself does not count, so that the transaction still resolves the
// conflict.
func (d *draft) hasClusterTx(clusterTx *ClusterTx) bool {
	if d.old.State != version.InConflict {
		return d.lastIncludedClusterTx(&d.old.Version, clusterTx) >= clusterTx.Index
	}
	return slices.ContainsFunc(d.old.Conflicts, func(v version.Version) bool {
		included := d.lastIncludedClusterTx(&v, clusterTx)
		// An ordinary write on top of the result includes the same index, but has another time.
		return included > clusterTx.Index || included == clusterTx.Index && v.Ticks != timeToTicks(clusterTx.At)
	})
}

// addsEntryToClusterTx reports whether cluster-wide writes also get this replica's entry in their
// change vectors. They do if it is the sole replica and replicates externally. Its Raft log may be
// rolled back with its files, so that Raft indexes are reused. Only the epoch in that entry then
// shows other databases that a write is new (docs/internals/adr/0106).
func addsEntryToClusterTx(cfg *docpolicy.Config) bool {
	return cfg.HasExternalPeers && !cfg.HasOtherReplicas
}

// lastIncludedClusterTx returns the index of the last transaction that a version includes from the
// Raft log of clusterTx, or 0.
func (d *draft) lastIncludedClusterTx(v *version.Version, clusterTx *ClusterTx) int64 {
	vector, _ := changevector.Parse(string(v.Vector))
	applied := vector.Etag(ClusterTxTag, clusterTx.ID)
	// A transaction of this cluster has ForeignRaftTag if it came back through another group. Such
	// an entry may be from before a rollback of the Raft log, in which case the version lacks the
	// timestamp of clusterTx. A sole replica always applies a transaction before it can come back.
	if !addsEntryToClusterTx(d.cfg) && timestampOf(vector) >= timestampOf(clusterTx.commonEntries()) {
		applied = max(applied, vector.Etag(changevector.ForeignRaftTag, clusterTx.ID))
	}
	return applied
}

func (s *Store) replayClusterDelete(tx *storage.WriteTx, in *ClusterWrite) error {
	w, err := s.startDelete(tx, version.CommittedClusterTx, in.ID, Any())
	defer w.release()
	if err != nil {
		return err
	}
	return w.commitClusterTx(&in.Tx)
}

func (s *Store) replayClusterPut(tx *storage.WriteTx, in *ClusterWrite) error {
	put := Put{ID: in.ID, Data: in.Data, Source: version.CommittedClusterTx, SaveBefore: in.SaveBefore, Separator: NoSeparator}
	w, err := s.startPut(tx, &put)
	defer w.release()
	if err != nil {
		return err
	}
	base := in.Tx.Base
	followsUnseenWrite := base != nil && !changevector.IncludesWritesText(*base, string(w.old.Vector))
	switch {
	case in.Version != nil:
		w.request.Archive = version.ArchiveChangeTo(in.Version.Flags)
	case in.Tx.Serial && followsUnseenWrite:
	case hasArchivedFlag(in.Data):
		w.request.Archive = version.SetArchived
	default:
		w.request.Archive = version.ClearArchived
	}
	// If the proposer had the document, and not its tentative delete, the put overrules the delete.
	if w.old.IsTentative() && followsUnseenWrite && *base != "" && s.extensionStore != nil {
		w.request.KeepsHiddenExtensions = true
		if err := w.inheritLists(tx); err != nil {
			return err
		}
		if w.request.Lists.Attachments, err = s.extensionStore.AttachmentList(tx, w.key); err != nil {
			return err
		}
	}
	return w.commitClusterTx(&in.Tx)
}

// commitClusterTx is like commit, and adds the entries of the transaction to the change vector.
func (w *write) commitClusterTx(clusterTx *ClusterTx) error {
	c := &w.change
	w.request.At = clusterTx.At
	if err := w.decide(); err != nil || c.Action == version.Skip {
		return err
	}
	previous, err := changevector.Parse(string(w.old.Vector))
	if err != nil {
		return fmt.Errorf("stored change vector %q: %w", w.old.Vector, err)
	}
	c.IsLocalWrite = addsEntryToClusterTx(w.cfg) || clusterTx.replacesUnseenTransaction(previous)
	c.Vector = changevector.Merge(previous, clusterTx.commonEntries()).AppendText(nil)
	if addsEntryToClusterTx(w.cfg) && w.hasClusterTx(clusterTx) {
		c.IsLocalWrite = false // This put completes a move, whose delete has added the entry.
	}
	hasOrdinaryWrites := c.IsLocalWrite || len(ordinaryWrites(string(c.Vector))) > 0
	if w.cfg.StoresOrigins && !addsEntryToClusterTx(w.cfg) && hasOrdinaryWrites {
		c.Origin = clusterTx.origin()
	}
	if err := w.saveOverwrittenVersion(clusterTx); err != nil {
		return err
	}
	if w.cfg.HasOtherReplicas && !c.IsLocalWrite {
		if err := w.omitDeliveredRevisions(); err != nil {
			return err
		}
	}
	return w.apply()
}

// omitDeliveredRevisions removes from the change what replication has already done to the history.
func (w *write) omitDeliveredRevisions() error {
	c := &w.change
	if c.Previous == version.SavePrevious {
		if has, err := w.history().HasOrHad(w.revisionOf(&w.old.Version)); err != nil {
			return err
		} else if has {
			c.Previous = version.DiscardPrevious
		}
	}
	if c.RevisionFlags == 0 {
		return nil
	}
	r := w.revisionOf(&c.Version)
	r.Flags = c.RevisionFlags
	isOvertaken, err := w.history().InsertIfOvertaken(r)
	if isOvertaken {
		c.RevisionFlags, c.Retention = 0, nil
	}
	return err
}

// saveOverwrittenVersion makes the stored document a loser of the change if it is an ordinary write
// that the proposer had not seen. The new change vector contains that write, so replication would not
// notice the conflict.
func (w *write) saveOverwrittenVersion(clusterTx *ClusterTx) error {
	c, old := &w.change, &w.old
	isReplicated := old.State == version.Live && old.Flags&FromIndex == 0 && w.cfg.HasPeers()
	if clusterTx.Base == nil || !isReplicated || w.cfg.ConflictPolicy().Disabled {
		return nil
	}
	if changevector.IncludesWritesText(*clusterTx.Base, ordinaryWrites(old.EffectiveOrigin().Vector).String()) {
		return nil
	}
	if err := w.readBody(w.store, w.tx); err != nil || bytes.Equal(old.Body, c.Body) {
		return err
	}
	loser := old.Version
	loser.Lists = Extensions{Attachments: old.Lists.Attachments}
	c.Losers = append(c.Losers, loser)
	c.Retention = w.cfg.ConflictRetention(c.CollectionKey)
	if c.Deleted {
		c.RevisionFlags = Revision | DeleteRevision
	} else {
		c.Flags |= HasRevisions
	}
	return nil
}

// ordinaryWrites parses a change vector, and omits this cluster's cluster-wide transactions.
func ordinaryWrites(text string) changevector.Vector {
	v, _ := changevector.Parse(text)
	return slices.DeleteFunc(v, changevector.IsClusterTxEntry)
}

// replacesUnseenTransaction reports whether previous, the change vector of the version that the
// write replaces on this replica, contains an entry of another log that the proposer had not seen.
//
// A replica that receives that version after the transaction may rank it higher, and keep its body
// under the merged change vector. This replica would store the transaction's body under the same
// vector, and the two would never converge. It therefore adds its own entry, so that its result
// replaces the other.
//
// An unseen timestamp counts only if the document has a transaction from outside the group.
// Otherwise it comes from an earlier transaction of this log, which every replica applies first.
func (c *ClusterTx) replacesUnseenTransaction(previous changevector.Vector) bool {
	entries := otherLogEntries(previous, c.ID)
	if !changevector.HasForeignClusterTx(previous) {
		entries = slices.DeleteFunc(entries, changevector.IsTimestamp)
	}
	return c.Base != nil && !changevector.IncludesWrites(c.commonEntries(), entries)
}
