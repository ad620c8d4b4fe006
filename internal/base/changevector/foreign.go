package changevector

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"math"
	"slices"
)

// This file supports replication between database groups (docs/internals/adr/0101). A group is the
// set of a database's replicas in one cluster, and an item is anything that is replicated, such as
// a document or a tombstone.
//
// The vector of an item that came from another group has entries whose tags belong to no node. Two
// parts can be derived from such a vector; a write made in this group belongs to both:
//   - The version (Vector.Version) lists the writes that the item includes, wherever they were
//     made. In every group, it decides between competing states of the item.
//   - The local part (Vector.Local) gives the item's position among the changes of this group. Only
//     this part counts for replication progress and feed positions, so nothing that another group
//     claims can affect them.
//
// For a vector without such entries, the two parts are equivalent.

// Reserved tags, which no node has.
const (
	// RaftTag and TransactionTag mark the entries of cluster-wide transactions. The etag of a
	// RaftTag entry is the transaction's Raft log index. A TransactionTag entry distinguishes the
	// documents of one transaction.
	RaftTag        = "RAFT"
	TransactionTag = "TRXN"

	// ForeignTag takes the place of the node's tag in the entry of a write when the vector is sent
	// to another group. ForeignRaftTag and ForeignTransactionTag replace RaftTag and TransactionTag
	// in the same way.
	ForeignTag            = "FRGN"
	ForeignRaftTag        = "FRFT"
	ForeignTransactionTag = "FTRX"
	// ReceivedTag marks the replica that received an item from another group, with that replica's
	// etag at the time. The entry belongs to the local part, and does not count as a write.
	ReceivedTag = "RCVD"
	// HolderTag marks the entry of a group known to have this version of the item already, so that
	// the version is not sent to that group again. The entry's DatabaseID identifies the group, and
	// its Etag is the version's Fingerprint.
	HolderTag = "HLDR"
)

// externalTags lists the tags that only replication between groups uses: the three foreign tags,
// which mark writes, and ReceivedTag and HolderTag, which do not.
var externalTags = [...]string{ForeignTag, ForeignRaftTag, ForeignTransactionTag, ReceivedTag, HolderTag}

// IsExternalTag reports whether tag is used only by replication between groups.
func IsExternalTag(tag string) bool {
	return len(tag) == TagBytesMax && slices.Contains(externalTags[:], tag)
}

// HasExternalTag reports whether any entry of v has a tag for which IsExternalTag is true.
func (v Vector) HasExternalTag() bool {
	return slices.ContainsFunc(v, func(e Entry) bool { return IsExternalTag(e.Tag) })
}

// IsReceived reports whether the text form of a vector has an entry with ReceivedTag.
func IsReceived(text []byte) bool { return bytes.Contains(text, []byte(ReceivedTag+":")) }

// IsLocal reports whether e belongs to the local part of a vector: whether it is a write made in
// this group, or records that a replica of this group received the item.
func (e Entry) IsLocal() bool { return !IsExternalTag(e.Tag) || e.Tag == ReceivedTag }

// Local returns the local part of v. The result may be v itself.
func (v Vector) Local() Vector { return v.filter(Entry.IsLocal) }

// WithoutHolders returns v without its HolderTag entries. The result may be v itself.
func (v Vector) WithoutHolders() Vector {
	return v.filter(func(e Entry) bool { return e.Tag != HolderTag })
}

// filter returns the entries of v for which keep returns true. It returns v itself if that is all
// of them.
func (v Vector) filter(keep func(Entry) bool) Vector {
	drop := func(e Entry) bool { return !keep(e) }
	if !slices.ContainsFunc(v, drop) {
		return v
	}
	return slices.DeleteFunc(slices.Clone(v), drop)
}

// Version returns the writes that v includes, with all tags converted to foreign tags, so that the
// result is the same in every group. If two entries then have the same tag and database ID, it
// keeps the one with the higher etag.
func (v Vector) Version() Vector {
	version := make(Vector, 0, len(v))
	for _, e := range v {
		switch e.Tag {
		case ReceivedTag, HolderTag:
			continue
		case RaftTag, ForeignRaftTag:
			e.Tag = ForeignRaftTag
		case TransactionTag, ForeignTransactionTag:
			e.Tag = ForeignTransactionTag
		default:
			e.Tag = ForeignTag
		}
		version = append(version, e)
	}
	slices.SortFunc(version, func(a, b Entry) int { return cmp.Or(compareKeys(a, b), cmp.Compare(b.Etag, a.Etag)) })
	return slices.CompactFunc(version, func(a, b Entry) bool { return compareKeys(a, b) == 0 }).Compact()
}

// CompareVersions returns the order of the writes in a relative to the writes in b, ignoring how
// they reached this group.
func CompareVersions(a, b Vector) Order {
	if a.HasExternalTag() || b.HasExternalTag() {
		a, b = a.Version(), b.Version()
	}
	return Compare(a, b)
}

// CompareStates returns the order of two states of one document, given the whole vectors that two
// replicas of one group have for it.
//
// Two replicas can each receive a version from another group without knowing that the other replica
// did too. Each adds its own ReceivedTag entry, so their vectors are concurrent. That is not a real
// conflict, so CompareStates then orders the states by their versions (see [Vector.Version]). If
// the versions are equal, it breaks the tie by the text of the vectors, which gives the same result
// on all replicas. receivedSeparately reports that the order was determined in one of these ways;
// the winning state must then get the merge of both vectors.
func CompareStates(a, b Vector) (order Order, receivedSeparately bool) {
	if !a.HasExternalTag() && !b.HasExternalTag() {
		return Compare(a, b), false
	}
	a, b = a.WithoutHolders(), b.WithoutHolders()
	if order = Compare(a, b); order != Conflict {
		return order, false
	}
	if order = Compare(a.Version(), b.Version()); order == Equal {
		if order = Before; a.String() > b.String() {
			order = After
		}
	}
	return order, order != Conflict
}

// Sum returns the sum of the etags. The sum increases with each write, and wraps around on
// overflow.
func (v Vector) Sum() (sum int64) {
	for _, e := range v {
		sum += e.Etag
	}
	return sum
}

// Fingerprint returns the value that identifies a version in the Etag of a HolderTag entry: the sum
// of the version's etags.
//
// Some rows, such as counter and time series rows, are merged from the changes of several replicas,
// so the version alone does not determine their content. For such a row, the caller must pass the
// content too. The fingerprint is then the low 35 bits of the sum, followed by 28 bits of a
// checksum of the content.
//
// Of two HolderTag entries for one group, Merge keeps the greater fingerprint, as it would an etag.
// That is the fingerprint of the later version, unless the sum has wrapped around. If Merge keeps
// the wrong entry, the fingerprint fails to match a version that the group does have, which only
// causes the item to be sent again.
func Fingerprint(version Vector, content ...[]byte) int64 {
	if len(content) == 0 {
		return version.Sum() & math.MaxInt64
	}
	const sumBits, checkBits = 35, 28
	var check uint32
	for _, part := range content {
		check = crc32.Update(check, crc32.IEEETable, part)
	}
	return version.Sum()&(1<<sumBits-1)<<checkBits | int64(check&(1<<checkBits-1))
}
