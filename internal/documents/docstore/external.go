package docstore

import (
	"bytes"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file handles versions from databases outside the group (docs/internals/adr/0101). The
// version of a change vector is its writes, in a form that is the same in every group
// (Vector.Version).

// SetHasExternalPeers sets whether the database replicates with databases outside its group. Writes
// then leave what replication needs, such as removal records, as they do for other replicas.
func (s *Store) SetHasExternalPeers(external bool) { s.hasExternalPeers.Store(external) }

// hasPeers reports whether other replicas or external databases receive this store's writes and
// accept writes of their own.
func (s *Store) hasPeers() bool { return s.hasOtherReplicas.Load() || s.hasExternalPeers.Load() }

// isKnownExternalVersion reports whether this replica already has, or once had, a version from
// outside the group.
//
// Unlike within a group, even a settled tombstone is compared with the version, because the sender
// does not know what is settled here. If nothing is stored, the version is compared with the known
// vector, which still recognizes the writes of this group.
func (w *write) isKnownExternalVersion(origin Origin, vector, localVector changevector.Vector) (isKnown bool) {
	if !w.exists && !w.wasDeleted && !w.conflicted {
		known, err := w.store.KnownVector(w.tx)
		w.err = err
		if !origin.IsZero() { // a change of the extension lists must not bring back a body that was deleted here
			vector, _ = changevector.Parse(origin.Vector)
		}
		return err != nil || includesWrites(known, vector) && !mutation.Is(mutation.ResurrectPurged)
	}
	if !w.conflicted {
		return includesWrites(localVector, vector)
	}
	for row, err := range w.versions() {
		var stored changevector.Vector
		if err == nil {
			stored, err = changevector.Parse(string(row.Field(fieldVector)))
		}
		if w.err = err; err != nil || includesWrites(stored, vector) {
			return true
		}
	}
	return false
}

// Sender describes the group that an external version comes from.
type Sender struct {
	DeliveredEtag int64 // the sender has received this replica's changes up to this etag
	InConflict    bool  // the sender has other versions that conflict with this one
}

// isRecreatedBySender reports whether an external version lacks the writes of the local tombstone,
// although the sender's group once had that tombstone: either it was delivered to the sender, or
// changevector.HolderTag entries name one group as a holder of both the tombstone and the version.
//
// In that case the sender purged the tombstone before the document was created again, so the
// tombstone counts as purged here too. Recording a conflict would not help, because all later
// writes of the sender would also lack the tombstone's writes. If the version and the delete are
// concurrent after all, their merge arrives later.
func (w *write) isRecreatedBySender(sender Sender, vector, tombstoneVector changevector.Vector) bool {
	if !w.wasDeleted || sender.InConflict {
		return false
	}
	row, _, err := w.store.tombstones.Get(w.tx, w.key)
	if w.err = err; err != nil {
		return false
	}
	fingerprint := changevector.Fingerprint(tombstoneVector.Version())
	provesSenderHadTombstone := func(e changevector.Entry) bool {
		return e.Tag == changevector.HolderTag && tombstoneVector.Etag(e.Tag, e.DatabaseID) == fingerprint
	}
	if docrow.Etag(&row) > sender.DeliveredEtag && !slices.ContainsFunc(vector, provesSenderHadTombstone) {
		return false
	}
	// The tombstone must also be settled, or other replicas would see a conflict.
	canPurge, err := w.store.PurgeFilter(w.tx)
	if w.err = err; err != nil {
		return false
	}
	isSettled, err := canPurge(w.oldVector)
	w.err = err
	return isSettled
}

// includesWrites reports whether the known vector contains all writes in v, whichever group made
// them.
func includesWrites(known, v changevector.Vector) bool {
	order := changevector.CompareVersions(v, known)
	return order == changevector.Before || order == changevector.Equal
}

// mergeStates merges the change vectors of two versions of a document. A changevector.HolderTag
// entry marks a group that holds one exact version, so it is kept only if it is for the merged one.
func mergeStates(a, b changevector.Vector) changevector.Vector {
	merged := changevector.Merge(a, b)
	if !merged.HasExternalTag() {
		return merged
	}
	fingerprint := changevector.Fingerprint(merged.Version())
	return slices.DeleteFunc(merged, func(e changevector.Entry) bool { return e.Tag == changevector.HolderTag && e.Etag != fingerprint })
}

// clusterTxRanks returns values that order two change vectors by their cluster-wide transactions.
// The log indexes of different clusters cannot be compared, but their sum grows with each
// transaction and is the same in all groups. The sum includes the timestamp of the last transaction,
// if it has one, so the later of two such transactions normally wins. Timestamps are ignored if
// neither vector has a transaction from outside the group, because the indexes are then exact.
//
// A restored database also has indexes of two logs, and the original's may be higher. But builds
// before cluster version 6 compare only the highest index, and all replicas must pick the same
// winner, so such a database uses the sum only from that version on (StoresOrigins is then true).
func (s *Store) clusterTxRanks(a, b changevector.Vector) (rankA, rankB int64) {
	if !s.StoresOrigins() && !a.HasExternalTag() && !b.HasExternalTag() || mutation.Is(mutation.CompareForeignRaftIndexes) {
		return highestClusterTxIndex(a), highestClusterTxIndex(b)
	}
	useTimestamps := hasForeignClusterTx(a) || hasForeignClusterTx(b)
	isIgnored := func(e changevector.Entry) bool {
		return e.Tag != changevector.ForeignRaftTag || IsTimestamp(e) && !useTimestamps
	}
	return slices.DeleteFunc(a.Version(), isIgnored).Sum(), slices.DeleteFunc(b.Version(), isIgnored).Sum()
}

// isSameVersion reports whether two change vectors, given as text, contain the same writes.
func isSameVersion(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	x, errA := changevector.Parse(string(a))
	y, errB := changevector.Parse(string(b))
	return errA == nil && errB == nil && changevector.CompareVersions(x, y) == changevector.Equal
}

// VectorForVersion returns the change vector of a document or its tombstone, if it contains the
// same writes as version.
func (s *Store) VectorForVersion(tx storage.Tx, id string, version changevector.Vector) (v changevector.Vector, ok bool, err error) {
	for _, t := range [...]*table.Table{s.documents, s.tombstones} {
		row, exists, err := t.Get(tx, appendFolded(nil, id))
		if err == nil && exists {
			v, err = changevector.Parse(string(row.Field(fieldVector)))
		}
		if err != nil || exists {
			return v, err == nil && changevector.CompareVersions(v, version) == changevector.Equal, err
		}
	}
	return nil, false, nil
}

// ExternalRemovalScope converts RemovedRevision.Scope into the form that is sent to other groups.
// That form covers only the removed revision. Another group has its own retention policy, and may
// have to keep the earlier revisions that this group has purged.
func ExternalRemovalScope(field []byte) ([]byte, error) {
	scope, err := decodeRemovalScope(field)
	if err != nil {
		return nil, err
	}
	revision, err := changevector.Parse(string(scope.revisionVector))
	scope = removalScope{revisionVector: revision.Version().AppendText(nil)}
	return scope.append(nil), err
}

// IsHiLo reports whether id is the ID of a HiLo document.
func IsHiLo(id string) bool {
	return len(id) >= len(hiLoPrefix) && strings.EqualFold(id[:len(hiLoPrefix)], hiLoPrefix)
}

// WithoutSchedules returns data without its @expires and @refresh metadata.
func WithoutSchedules(data jsondoc.Doc) (_ jsondoc.Doc, err error) {
	for _, name := range [...]string{"@expires", "@refresh"} {
		for err == nil {
			metadata, _ := data.Root().Field("@metadata")
			if _, has := metadata.Field(name); !has {
				break
			}
			data, err = jsondoc.Remove(data, []string{"@metadata", name})
		}
	}
	return data, err
}
