package changevector

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"math"
	"slices"
)

// What has come from a database outside the group has entries that are no node's; docs/adr/0101 says why. Its version says which writes it contains, wherever they were made. Its
// local part says where it stands among the changes of this group. Of a vector without such entries, both say the same.

// Tags that no node has.
const (
	// DecisionTag and OrderTag are those of cluster-wide transactions.
	DecisionTag = "RAFT"
	OrderTag    = "TRXN"

	// ForeignTag is that of a write as other groups see it, whatever the tag of its node. The next two stand for DecisionTag and OrderTag in the same way.
	ForeignTag         = "FRGN"
	ForeignDecisionTag = "FRFT"
	ForeignOrderTag    = "FTRX"
	// ReceivedTag is that of a replica that has received something from outside, with its etag then. It is local, and no write.
	ReceivedTag = "RCVD"
	// HolderTag names a group that has a version. In place of an etag it has a fingerprint of that version.
	HolderTag = "HLDR"
)

var crossedTags = [...]string{ForeignTag, ForeignDecisionTag, ForeignOrderTag, ReceivedTag, HolderTag}

// IsCrossedTag tells whether a tag is one of those that only replication between groups gives.
func IsCrossedTag(tag string) bool {
	return len(tag) == TagBytesMax && slices.Contains(crossedTags[:], tag)
}

// HasCrossed tells whether v has such a tag.
func (v Vector) HasCrossed() bool {
	return slices.ContainsFunc(v, func(e Entry) bool { return IsCrossedTag(e.Tag) })
}

// IsReceived tells whether the text of a vector has an entry with ReceivedTag.
func IsReceived(text []byte) bool { return bytes.Contains(text, []byte(ReceivedTag+":")) }

// IsLocal tells whether an entry counts changes of this group.
func (e Entry) IsLocal() bool { return !IsCrossedTag(e.Tag) || e.Tag == ReceivedTag }

// Local returns the local part, which may be v itself.
func (v Vector) Local() Vector { return v.only(Entry.IsLocal) }

// WithoutHolders returns v without the entries that have HolderTag. It may be v itself.
func (v Vector) WithoutHolders() Vector {
	return v.only(func(e Entry) bool { return e.Tag != HolderTag })
}

func (v Vector) only(stays func(Entry) bool) Vector {
	goes := func(e Entry) bool { return !stays(e) }
	if !slices.ContainsFunc(v, goes) {
		return v
	}
	return slices.DeleteFunc(slices.Clone(v), goes)
}

// Version returns the writes in v, all with foreign tags: it is the same in every group.
func (v Vector) Version() Vector {
	version := make(Vector, 0, len(v))
	for _, e := range v {
		switch e.Tag {
		case ReceivedTag, HolderTag:
			continue
		case DecisionTag, ForeignDecisionTag:
			e.Tag = ForeignDecisionTag
		case OrderTag, ForeignOrderTag:
			e.Tag = ForeignOrderTag
		default:
			e.Tag = ForeignTag
		}
		version = append(version, e)
	}
	slices.SortFunc(version, func(a, b Entry) int { return cmp.Or(compareOwners(a, b), cmp.Compare(b.Etag, a.Etag)) })
	return slices.CompactFunc(version, func(a, b Entry) bool { return compareOwners(a, b) == 0 }).Compact()
}

// CompareVersions says how the writes in a stand to those in b.
func CompareVersions(a, b Vector) Order {
	if a.HasCrossed() || b.HasCrossed() {
		a, b = a.Version(), b.Version()
	}
	return Compare(a, b)
}

// CompareStates says how two states of one document stand to each other within a group. Two replicas may have received versions from outside without knowing of each other, which is
// no conflict: then the versions decide, or for equal ones any rule that all follow. isApart says so; the state that stays needs the merge of both vectors.
func CompareStates(a, b Vector) (order Order, isApart bool) {
	if !a.HasCrossed() && !b.HasCrossed() {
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

// Sum adds up the etags. It grows with each write, and wraps around beyond 64 bits.
func (v Vector) Sum() (sum int64) {
	for _, e := range v {
		sum += e.Etag
	}
	return sum
}

// Fingerprint returns what an entry with HolderTag has for a version. A row that is merged from parts needs its content in it as well: the version alone does not tell
// that. Later versions have greater fingerprints, so Merge keeps those. A wrong "no" costs a repeat.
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
