package changevector

import (
	"bytes"
	"slices"
)

// IncludesWrites reports whether the known vector contains all writes in v, whichever group made
// them.
func IncludesWrites(known, v Vector) bool {
	order := CompareVersions(v, known)
	return order == Before || order == Equal
}

// IncludesWritesText reports whether the first change vector includes all writes in the second.
func IncludesWritesText(superset, subset string) bool {
	a, errA := Parse(superset)
	b, errB := Parse(subset)
	return errA == nil && errB == nil && IncludesWrites(a, b)
}

// HaveSameWrites reports whether two change vectors, given as text, contain the same writes.
func HaveSameWrites(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	x, errA := Parse(string(a))
	y, errB := Parse(string(b))
	return errA == nil && errB == nil && CompareVersions(x, y) == Equal
}

// ContainsLocalWrites reports whether the known vector includes v.Local(), the entries made in this
// group.
func ContainsLocalWrites(known, v Vector) bool {
	order := Compare(v.Local(), known)
	return order == Before || order == Equal
}

// TimestampID is the database ID of the entry that holds the timestamp of a cluster-wide
// transaction. All databases use the same ID, so a change vector has at most one such entry.
const TimestampID = "ClusterTxTimestampAAAA"

// IsTimestamp reports whether e is the timestamp of a cluster-wide transaction.
func IsTimestamp(e Entry) bool {
	return e.Tag == ForeignRaftTag && e.DatabaseID == TimestampID
}

// IsClusterTxEntry reports whether e is of a kind that a cluster-wide transaction adds to change
// vectors.
func IsClusterTxEntry(e Entry) bool {
	return e.Tag == RaftTag || e.Tag == TransactionTag || IsTimestamp(e)
}

// HasForeignClusterTx reports whether v contains a cluster-wide transaction that was received from
// outside the group.
func HasForeignClusterTx(v Vector) bool {
	return slices.ContainsFunc(v, func(e Entry) bool { return e.Tag == ForeignRaftTag && !IsTimestamp(e) })
}
