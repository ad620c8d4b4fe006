package changevector

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
)

// A replica may have lost writes, for example because its disk was restored from a snapshot. It
// must not continue to write under its old entry then: other replicas may have that entry with a
// higher etag, and would take its new writes for ones that they already have. Such a replica starts
// an epoch, which means that it writes under a new ID from then on (Riak calls this an actor epoch;
// see docs/internals/adr/0106).
//
// The ID of an epoch consists of a prefix of the replica's ID, a marker and random characters. To
// bound their size, vectors keep only the EpochsMax epochs of a replica that have the highest
// etags. A vector that lists EpochsMax epochs of a replica implies the replica's older epochs: it
// includes all of their writes without listing them. Keeping the highest entries is associative,
// commutative and idempotent, so Merge has these properties too.

const (
	replicaPrefixBytes = 10
	epochMarker        = "Ep"
	epochPrefixBytes   = replicaPrefixBytes + len(epochMarker)
)

// NewEpochID returns a random ID for an epoch of the replica with the given ID. The random
// characters are the end of the base64 encoding of 16 bytes, so that the result has the form of a
// database ID.
func NewEpochID(replicaID string, r *rand.Rand) string {
	var random [16]byte
	binary.BigEndian.PutUint64(random[8:], r.Uint64())
	suffix := base64.RawStdEncoding.EncodeToString(random[:])[epochPrefixBytes:]
	return replicaID[:replicaPrefixBytes] + epochMarker + suffix
}

func isEpochID(id string) bool {
	return len(id) == DatabaseIDBytes && id[replicaPrefixBytes:epochPrefixBytes] == epochMarker
}

// SameReplica reports whether two IDs belong to one replica. Each may be the ID of the replica or
// of one of its epochs.
func SameReplica(a, b string) bool {
	if a == b {
		return true
	}
	if len(a) != DatabaseIDBytes || len(b) != DatabaseIDBytes {
		return false
	}
	return (isEpochID(a) || isEpochID(b)) && a[:replicaPrefixBytes] == b[:replicaPrefixBytes]
}

// ReplicaEntries returns a new vector with the entries of v that have the given tag and belong to
// the replica or to one of its epochs.
func (v Vector) ReplicaEntries(tag, replicaID string) (entries Vector) {
	for _, e := range v {
		if e.Tag == tag && SameReplica(e.DatabaseID, replicaID) {
			entries = append(entries, e)
		}
	}
	return entries
}

// Latest returns the entry with the highest etag in v.ReplicaEntries(tag, replicaID). If there is
// none, it returns an entry for replicaID with etag 0.
func (v Vector) Latest(tag, replicaID string) Entry {
	latest := Entry{Tag: tag, DatabaseID: replicaID}
	for _, e := range v {
		if e.Tag == tag && e.Etag > latest.Etag && SameReplica(e.DatabaseID, replicaID) {
			latest = e
		}
	}
	return latest
}

// Includes reports whether v includes the writes of e's replica or epoch up to e.Etag. Unlike a
// comparison with the result of [Vector.Etag], it takes into account the epochs that v implies but
// no longer lists.
func (v Vector) Includes(e Entry) bool {
	return v.Etag(e.Tag, e.DatabaseID) >= e.Etag || isEpochID(e.DatabaseID) && v.implies(e)
}

// implies reports whether v implies the epoch e, which is the case if v lists EpochsMax epochs of
// the same replica that are newer than e.
func (v Vector) implies(e Entry) bool {
	newer := 0
	for _, other := range v {
		if areEpochsOfSameReplica(other, e) && compareEpochAge(other, e) > 0 {
			newer++
		}
	}
	return newer >= EpochsMax
}

// CapAt returns v with the replica or epoch of the given entry capped at limit.Etag. The result
// includes no write that v does not include. It may lack other writes of v too, if v implies that
// epoch without listing it.
func (v Vector) CapAt(limit Entry) Vector {
	next := limit
	next.Etag++
	v = v.Compact()
	if !v.Includes(next) {
		return v
	}
	// If v implies the epoch of limit without listing it, an entry for limit would have no effect:
	// the EpochsMax newer epochs would still imply all of its writes. Drop the newest of them, so
	// that limit can be listed in its place.
	if v.Etag(limit.Tag, limit.DatabaseID) == 0 {
		epochs := v.filter(func(e Entry) bool { return areEpochsOfSameReplica(e, limit) })
		dropped := slices.MaxFunc(epochs, compareEpochAge)
		v = v.filter(func(e Entry) bool { return e != dropped })
	}
	return v.With(limit.Tag, limit.Etag, limit.DatabaseID)
}

// Compact returns v without the epochs that newer ones imply. The result may be v itself.
func (v Vector) Compact() Vector {
	if v.maxEpochsPerReplica() <= EpochsMax {
		return v
	}
	return v.filter(func(e Entry) bool { return !v.implies(e) })
}

// maxEpochsPerReplica returns the highest number of epochs that v has for any one replica. It may
// return 0 if that number is below EpochsMax.
func (v Vector) maxEpochsPerReplica() (highest int) {
	if len(v) < EpochsMax {
		return 0
	}
	run := 0
	// The sort order keeps the epochs of a replica together, so it is enough to count consecutive
	// entries.
	for i, e := range v {
		switch {
		case !isEpochID(e.DatabaseID):
			run = 0
		case i > 0 && areEpochsOfSameReplica(v[i-1], e):
			run++
		default:
			run = 1
		}
		highest = max(highest, run)
	}
	return highest
}

// compareCompacted is Compare for vectors of which at least one may imply epochs. Their entries
// cannot be compared one by one, so it compares each vector with the merge of both: a vector that
// differs from the merge lacks writes that the other has.
func compareCompacted(a, b Vector) Order {
	merged := Merge(a, b)
	less := compareEntrywise(a.Compact(), merged) != Equal
	greater := compareEntrywise(b.Compact(), merged) != Equal
	return toOrder(less, greater)
}

// areEpochsOfSameReplica reports whether both entries are epochs of one replica, under one tag.
func areEpochsOfSameReplica(a, b Entry) bool {
	return a.Tag == b.Tag && isEpochID(a.DatabaseID) && strings.HasPrefix(b.DatabaseID, a.DatabaseID[:epochPrefixBytes])
}

// compareEpochAge orders the epochs of a replica from the oldest to the newest. A later epoch has
// higher etags, because the etags of each epoch start at the current time in Unix microseconds
// (docs/internals/adr/0106). The ID breaks ties.
func compareEpochAge(a, b Entry) int {
	return cmp.Or(cmp.Compare(a.Etag, b.Etag), strings.Compare(a.DatabaseID, b.DatabaseID))
}
