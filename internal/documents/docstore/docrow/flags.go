package docrow

import (
	"encoding/binary"
	"strings"
)

// Flags records which extensions a document has and where it comes from.
type Flags uint32

// The flags that clients see in @flags. Their values are part of the disk format.
//
//   - HasRevisions, HasAttachments, HasCounters and HasTimeSeries mark a document that has such
//     extensions.
//   - Revision marks every revision, and DeleteRevision a revision that records a delete.
//   - Conflicted marks a conflicting version, and a revision that was saved from a conflict.
//   - Resolved marks a document whose last write resolved a conflict.
//   - FromReplication is one of RavenDB's flags. The store does not set it on its own.
//   - FromClusterTransaction marks a write of a cluster-wide transaction.
//   - Reverted marks a document whose last write restored an earlier body.
const (
	HasRevisions Flags = 1 << iota
	Revision
	DeleteRevision
	HasAttachments
	HasCounters
	HasTimeSeries
	Conflicted
	Resolved
	FromReplication
	FromClusterTransaction
	Reverted
	Artificial // derived from other documents, not written by a user
	FromIndex  // created by an index
	Archived   // compressed, and by default hidden from indexes and subscriptions
)

// These flags are internal to the store. DecodeFlags omits them, and clients never see them.
const (
	// HasSchedule is set on a document whose metadata schedules an action, such as its expiration.
	HasSchedule Flags = 1 << 31
	// FirstRevision is set on the revision of a document's initial version: the document did not
	// exist before it.
	FirstRevision Flags = 1 << 30
	// Forced is set on a revision that was requested explicitly, not created by a policy.
	Forced Flags = 1 << 29

	// Late is set on a row that another replica may lack even though it has received all writes in
	// the row's change vector. Replication would otherwise skip the row for that replica. Such a
	// row is a revision that was imported or saved after its version had been replaced, or a
	// document or tombstone that resulted from merging two versions.
	Late Flags = 1 << 28

	// BeginsCommand marks where a command starts. A command is a group of writes, such as one
	// client's batch, that other replicas must apply atomically. The flag is set on the first row
	// with a flags field that the command writes, if the database has other replicas. If that
	// row's revision has the next etag, it repeats the flag, because it outlives the row.
	BeginsCommand Flags = 1 << 27

	// HasOrigin is set on a document, tombstone or conflicting version whose flags field ends with
	// an Origin.
	HasOrigin Flags = 1 << 26

	// Cleanup is never stored. It marks a change sent to another cluster to remove the counters,
	// time series or revisions left by a tentative delete (see Origin.Tentative). The delete may
	// have lost to a concurrent version in that cluster, so the receiver decides whether to apply
	// the change.
	Cleanup Flags = 1 << 25

	// InferredRevisions is set on a document that has the flag HasRevisions only because this replica
	// has revisions of it. That flag is then not part of the version; see Flags.WithHistory.
	InferredRevisions Flags = 1 << 24

	// Redundant is set on the tombstone of a cluster-wide delete that found no document.
	Redundant Flags = 1 << 23

	internalFlags = InferredRevisions | Redundant | HasSchedule | FirstRevision | Forced | Late | BeginsCommand | HasOrigin | Cleanup
)

// WithHistory returns the flags of a document on a replica that has revisions of it, or has none.
// Without a history, they are the flags that the writer of the version gave it.
func (f Flags) WithHistory(hasHistory bool) Flags {
	if f&InferredRevisions != 0 {
		f &^= HasRevisions | InferredRevisions
	}
	if hasHistory && f&HasRevisions == 0 {
		f |= HasRevisions | InferredRevisions
	}
	return f
}

// AllFlags returns the flags of an encoded flags field, including the internal ones.
func AllFlags(field []byte) Flags {
	if len(field) < flagsBytes {
		return 0
	}
	return Flags(binary.BigEndian.Uint32(field))
}

// VersionFlags returns the flags that clients see, and the internal ones that decide how versions merge.
func VersionFlags(field []byte) Flags {
	return AllFlags(field) &^ (internalFlags &^ (InferredRevisions | Redundant))
}

// flagNames holds the names used in @flags, indexed by bit.
var flagNames = [...]string{
	"HasRevisions", "Revision", "DeleteRevision", "HasAttachments", "HasCounters", "HasTimeSeries", "Conflicted",
	"Resolved", "FromReplication", "FromClusterTransaction", "Reverted",
	"Artificial", "FromIndex", "Archived",
}

// Append appends the names of the flags that are set, separated by ", ". It appends nothing if f is
// zero.
func (f Flags) Append(dst []byte) []byte {
	start := len(dst)
	for bit, name := range flagNames {
		if f&(1<<bit) == 0 {
			continue
		}
		if len(dst) > start {
			dst = append(dst, ", "...)
		}
		dst = append(dst, name...)
	}
	return dst
}

// String returns the names as Append writes them.
func (f Flags) String() string { return string(f.Append(nil)) }

// ParseFlags parses the output of Append. It ignores unknown names.
func ParseFlags(text string) (f Flags) {
	for word := range strings.SplitSeq(text, ",") {
		word = strings.TrimSpace(word)
		for bit, name := range flagNames {
			if word == name {
				f |= 1 << bit
			}
		}
	}
	return f
}
