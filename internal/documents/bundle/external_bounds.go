package bundle

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage"
)

// The change vector of a change from outside the group may name writes of this group that this
// replica does not have. They may be in transit from another replica, lost with that replica, or
// forged. Storing a forged entry would make the real writes with those etags look outdated.

// writeBounds describes the writes of this group that an external change may name.
type writeBounds struct {
	known changevector.Vector // the writes that this replica has, as returned by changevector.Vector.Version
	// the ID of this replica's current epoch in change vectors
	ownID       string
	ownLastEtag int64 // no write of this replica, not even a lost write, has a higher etag
	// peers holds the IDs of the replicas of this group whose writes are checked, or is nil; see
	// ExternalBatch.Peers.
	peers []string
}

// isAhead reports whether e names a write beyond the bounds, that is, a write of this group that
// this replica does not have. e is an entry of a version, in which every replica has the tag
// changevector.ForeignTag.
//   - A holder entry names no write.
//   - A write of this replica is always checked.
//   - A write of another replica is checked only if that replica is in peers. It is ahead if its
//     etag exceeds the highest known etag of any of that replica's epochs.
//   - Any other entry names a cluster-wide transaction. It is checked only if peers is set and
//     known has an entry with the same tag and ID.
func (b *writeBounds) isAhead(e changevector.Entry) bool {
	limit := b.known.Etag(e.Tag, e.DatabaseID)
	switch e.Tag {
	case changevector.HolderTag:
		return false
	case changevector.ForeignTag:
		// A write of the current epoch must be known. A write of an earlier epoch need not be: this
		// replica may have lost it, and accepting it is harmless, because no new write uses the ID
		// of that epoch.
		if changevector.SameReplica(e.DatabaseID, b.ownID) {
			return e.Etag > b.ownLastEtag || e.DatabaseID == b.ownID && e.Etag > limit
		}
		isPeer := slices.ContainsFunc(b.peers, func(id string) bool { return changevector.SameReplica(id, e.DatabaseID) })
		return isPeer && e.Etag > b.known.Latest(e.Tag, e.DatabaseID).Etag
	default:
		return e.Etag > limit && limit > 0 && b.peers != nil
	}
}

// trim returns v with each entry that is ahead lowered to its known etag, or removed if no write
// with its tag and ID is known.
func (b *writeBounds) trim(v changevector.Vector) (trimmed changevector.Vector) {
	for _, e := range v {
		if b.isAhead(e) {
			e.Etag = b.known.Etag(e.Tag, e.DatabaseID)
		}
		if e.Etag > 0 {
			trimmed = append(trimmed, e)
		}
	}
	return trimmed
}

// applyWriteBounds returns the items of batch that may be stored. If an item names a write beyond
// the bounds, it returns an *UnknownWriteError, unless batch.TrimUnknown allows it to trim the
// item's change vectors. An item with no write left after trimming is dropped. If the write that
// was trimmed off arrives later after all, it conflicts with the item, and loses because it is
// older.
func (s *Store) applyWriteBounds(tx storage.Tx, batch *ExternalBatch) ([]ValidatedItem, error) {
	known, err := s.KnownVector(tx)
	if err != nil || mutation.Is(mutation.TrustForeignVectors) {
		return batch.Items, err
	}
	authored, err := s.AuthoredVector(tx)
	if err != nil {
		return nil, err
	}
	next, err := s.NextEtag(tx)
	if err != nil {
		return nil, err
	}
	bounds := writeBounds{known: changevector.Merge(known, authored).Version(), ownID: s.WriterID(), ownLastEtag: next - 1, peers: batch.Peers}
	accepted := make([]ValidatedItem, 0, len(batch.Items))
	for _, item := range batch.Items {
		i := slices.IndexFunc(item.writes, bounds.isAhead)
		switch {
		case i < 0:
			accepted = append(accepted, item)
		case batch.TrimUnknown && item.Kind != Counters:
			item.vector, item.Attachments = bounds.trim(item.vector), slices.Clone(item.Attachments)
			origin, _ := changevector.Parse(item.Origin.Vector) // Validate has parsed it
			if origin = bounds.trim(origin); len(origin) == 0 {
				item.DropOrigin()
			}
			item.Origin.Vector = origin.String()
			for j := range item.Attachments {
				v, _ := changevector.Parse(item.Attachments[j].ChangeVector) // Validate has parsed it
				item.Attachments[j].ChangeVector = bounds.trim(v).String()
			}
			if len(item.vector.Version()) > 0 {
				accepted = append(accepted, item)
			}
		case !batch.TrimUnknown || !changevector.SameReplica(item.writes[i].DatabaseID, bounds.ownID):
			// Counters cannot be trimmed, because their sums include the unknown writes, so they
			// cause an error even with TrimUnknown. The exception is a counter group that names an
			// unknown write of this replica, which is certainly forged. With TrimUnknown, it
			// matches no case of this switch, and is dropped.
			return nil, &UnknownWriteError{ID: item.DocumentID, Entry: item.writes[i]}
		}
	}
	return accepted, nil
}

// UnknownWriteError reports an external change whose change vector names a write of this group that
// this replica lacks. ID is the ID of the change's document, and Entry is the entry of its change
// vector that names the write.
type UnknownWriteError struct {
	ID    string
	Entry changevector.Entry
}

func (e *UnknownWriteError) Kind() fault.Kind { return fault.Invalid }

func (e *UnknownWriteError) Error() string {
	return fmt.Sprintf("the change of %q claims to contain write %d of this database's replica %s, which this node does not have: "+
		"if that replica is down, replication continues when it returns or is removed", e.ID, e.Entry.Etag, e.Entry.DatabaseID)
}
