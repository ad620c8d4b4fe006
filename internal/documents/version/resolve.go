package version

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Incoming is a version that was made elsewhere. Of its lists, only the attachments are set:
// counters and time series replicate on their own.
type Incoming struct {
	Version
	// ParsedVector is Version.Vector. For an external version, it has a new entry of this replica.
	ParsedVector changevector.Vector
	// MergedAttachments is the attachment list that the document has afterwards, if it exists then.
	MergedAttachments []byte
	// InConflict is true if the version is in conflict on the sender. A concurrent local version
	// then causes a conflict here too.
	InConflict bool
	// Seen is set only for a cluster-wide write from the Raft log. It holds the writes that the
	// proposer or its client had seen, so replacing them needs no conflict revision.
	Seen   changevector.Vector
	Sender *Sender // nil unless the version comes from outside the group

	// Known holds the writes that this replica has or once had, and Settled those that all replicas
	// have. They are needed only if the document does not exist.
	Known, Settled changevector.Vector
}

// Sender describes the group that an external version comes from.
type Sender struct {
	DeliveredEtag int64 // the sender has received this replica's changes up to this etag
	InConflict    bool  // the sender has other versions that conflict with this one
}

// Outcome describes how an incoming version relates to the head.
type Outcome uint8

// The outcomes of Resolve.
const (
	Skipped            Outcome = iota // this version or a newer one is stored, or was stored and has been deleted
	Stored                            // the version is stored unchanged
	Merged                            // the version was merged with a concurrent one
	MergedIntoConflict                // the version was added to the conflicting versions, or merged with some
)

// Resolve sets c to the effects of receiving a version. It may modify in. The change vectors of old
// must be valid.
//
// All replicas converge, regardless of the order, the number of times and the route by which
// versions arrive. A newer version replaces an older one. Of two concurrent versions, every replica
// picks the same winner, and stores it under the merged change vector without an entry of its own.
func Resolve(c *Change, old *Head, in *Incoming, cfg *docpolicy.Config) Outcome {
	*c = Change{}
	mergedConflicts := in.mergeSuperseded(old, cfg)
	local := parseVector(old.Vector)
	isExternal := in.Sender != nil
	if isExternal && in.isKnownExternally(old, local) {
		return Skipped
	}
	order, receivedSeparately := changevector.CompareStates(in.ParsedVector, local)
	if isExternal && changevector.CompareVersions(in.ParsedVector, local) == changevector.Equal {
		order = changevector.After // Another group has resolved the local conflict.
	}

	switch {
	case old.State == InConflict:
		if order != changevector.After && order != changevector.Equal {
			return c.addIncomingConflict(old, in)
		}
	case isExternal && order == changevector.Conflict && in.isRecreatedBySender(old, local, cfg):
	case old.State == Missing, old.State == Tombstone && !isExternal && changevector.ContainsLocalWrites(in.Settled, local):
		// Replicas send their rows in order, and purge only settled tombstones. So the version is
		// new, unless this replica knows its writes, in which case it has deleted the document.
		if !isExternal && changevector.ContainsLocalWrites(in.Known, LocalOrigin(in.Origin, in.ParsedVector)) {
			return Skipped
		}
	case order == changevector.Equal || order == changevector.Before:
		return Skipped
	case order == changevector.Conflict:
		return c.merge(old, in, cfg)
	}

	c.Version = in.Version
	c.IsLate = mergedConflicts
	if order == changevector.After && (receivedSeparately || isExternal) {
		// If two replicas each received a version from another group, the others may never merge
		// the two vectors, so this row must be sent to them.
		c.Vector = mergeStates(in.ParsedVector, local).AppendText(nil)
		c.IsLate = c.IsLate || !isExternal
	}
	c.replaceHead(old, in, cfg)
	if mergedConflicts {
		return MergedIntoConflict
	}
	return Stored
}

// merge decides between the incoming version and a concurrent document or tombstone.
func (c *Change) merge(old *Head, in *Incoming, cfg *docpolicy.Config) Outcome {
	local, remote := newRanks(&old.Version, &in.Version, cfg)
	local.obsolete = local.obsolete || in.Seen != nil && local.isOriginIn(in.Seen)
	isBookkeeping := docpolicy.IsBookkeepingKey(old.CollectionKey) && docpolicy.IsBookkeepingKey(in.CollectionKey)
	isContested := !local.hasSameContent(&remote) && !isBookkeeping
	if !local.supersedes(&remote) && !remote.supersedes(&local) {
		if in.InConflict || isContested && keepsConflict(&local, &remote, cfg) {
			return c.addIncomingConflict(old, in)
		}
	}

	winner, loser := &local, &remote
	if local.compare(&remote) < 0 {
		winner, loser = loser, winner
	}
	c.Version = mergeVersions(winner, loser)
	c.IsLate = true
	if isContested && !cfg.ConflictPolicy().Disabled {
		c.saveLoser(winner, loser, in.MergedAttachments)
	}
	c.replaceHead(old, in, cfg)
	return Merged
}

// keepsConflict reports whether two concurrent versions are both kept as a conflict. Cluster-wide
// transactions and HiLo documents have their own order, so they are always resolved automatically.
func keepsConflict(a, b *rank, cfg *docpolicy.Config) bool {
	if a.clusterTx != b.clusterTx || a.hiLo+b.hiLo > 0 {
		return false
	}
	return cfg.KeepsConflicts(a.CollectionKey) || cfg.KeepsConflicts(b.CollectionKey)
}

// saveLoser keeps the version whose content a merge would otherwise lose. Its revision has only the
// attachments, because counters and time series merge without loss.
func (c *Change) saveLoser(winner, loser *rank, mergedAttachments []byte) {
	saved := *loser.Version
	hidesAttachments := winner.Deleted && loser.Lists.Attachments != nil
	switch {
	case loser.isIndexOutput(), loser.obsolete && !hidesAttachments:
		return
	case loser.Deleted:
		// A delete that loses still removes the attachments that it has seen.
		if bytes.Equal(winner.Lists.Attachments, mergedAttachments) {
			return
		}
		saved = *winner.Version
	}
	saved.setLists(docrow.Extensions{Attachments: saved.Lists.Attachments})
	c.Losers = append(c.Losers, saved)
}

// replaceHead completes a change whose version is chosen.
func (c *Change) replaceHead(old *Head, in *Incoming, cfg *docpolicy.Config) {
	c.Action = Replace
	hadNoDocument := old.State == Missing || old.Flags&docrow.Redundant != 0 && string(old.Collection) == docrow.EmptyCollection
	if c.Deleted && !hadNoDocument {
		// The readers of the local collection must see the tombstone.
		c.Collection, c.CollectionKey = old.Collection, old.CollectionKey
	}
	c.saveConflicts(old, cfg)
	if len(c.Losers) > 0 {
		c.Retention = cfg.ConflictRetention(c.CollectionKey)
	}
	if cfg.IsStrict && cfg.ReplicatesRetention {
		// A retention record would be a write of this replica outside the log. Its next write set would
		// make the other replicas count the record as received. The document's next write trims instead.
		c.Retention = nil
	}
	if c.Deleted {
		c.Lists = docrow.Extensions{}
		if c.Flags &= docrow.Redundant; old.Exists() {
			c.Flags = 0
		}
		if old.State == Live {
			c.Extensions = DeleteAttachments
		}
		return
	}
	lists := old.Lists
	lists.Attachments = in.MergedAttachments
	c.setLists(lists)
	c.Flags = c.Flags.WithHistory(old.HasHistory || len(c.Losers) > 0)
}

// isKnownExternally reports whether this replica already has, or once had, a version from outside
// the group.
//
// Unlike within a group, even a settled tombstone is compared with the version, because the sender
// does not know what is settled here. If nothing is stored, the version is compared with the known
// vector, which still recognizes the writes of this group.
func (in *Incoming) isKnownExternally(old *Head, local changevector.Vector) bool {
	switch old.State {
	case Missing:
		// A change of the extension lists must not bring back a body that was deleted here.
		origin := parseVector(in.EffectiveOrigin().Vector)
		return changevector.IncludesWrites(in.Known, origin) && !mutation.Is(mutation.ResurrectPurged)
	case InConflict:
		return old.hasConflictIncluding(in.ParsedVector)
	default:
		return changevector.IncludesWrites(local, in.ParsedVector)
	}
}

// isRecreatedBySender reports whether an external version lacks the writes of the local tombstone,
// although the sender's group once had that tombstone: either it was delivered to the sender, or
// changevector.HolderTag entries name one group as a holder of both the tombstone and the version.
//
// In that case the sender purged the tombstone before the document was created again, so the
// tombstone counts as purged here too. Recording a conflict would not help, because all later
// writes of the sender would also lack the tombstone's writes. If the version and the delete are
// concurrent after all, their merge arrives later.
func (in *Incoming) isRecreatedBySender(old *Head, local changevector.Vector, cfg *docpolicy.Config) bool {
	if old.State != Tombstone || in.Sender.InConflict {
		return false
	}
	fingerprint := changevector.Fingerprint(local.Version())
	provesSenderHadTombstone := func(e changevector.Entry) bool {
		return e.Tag == changevector.HolderTag && local.Etag(e.Tag, e.DatabaseID) == fingerprint
	}
	if old.Etag > in.Sender.DeliveredEtag && !slices.ContainsFunc(in.ParsedVector, provesSenderHadTombstone) {
		return false
	}
	// The tombstone must also be settled, or other replicas would see a conflict.
	return !cfg.HasOtherReplicas || changevector.ContainsLocalWrites(in.Settled, local)
}
