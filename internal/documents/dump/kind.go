package dump

import (
	"slices"
	"strings"
)

// Kind is the type of an item. The names come from RavenDB's protocol, in which clients list the
// kinds to export or import in the option OperateOnTypes.
type Kind uint8

// The kinds, in the order in which Kinds.String lists them. The kinds that clients request by
// default come first. KindsDefault, kindsInDumps and Member depend on this order.
const (
	Indexes Kind = iota
	Documents
	RevisionDocuments
	Conflicts
	DatabaseRecord
	ReplicationHubCertificates
	Identities
	CompareExchange
	Attachments
	CounterGroups
	Subscriptions
	TimeSeries

	Tombstones
	CompareExchangeTombstones
	TimeSeriesDeletedRanges

	// The next four kinds are part of the protocol, but never occur in Rookery's files.

	Counters
	LegacyAttachments
	LegacyDocumentDeletions
	LegacyAttachmentDeletions

	// A RevisionsKept item lists the revisions of a document that are in earlier files of a backup
	// and still exist. It occurs only in incremental backups, and is not part of the protocol.
	RevisionsKept
	// Unknown is the kind of the items in a member of a RavenDB dump that this version does not
	// know.
	Unknown

	kindCount
)

var kindNames = [kindCount]string{
	"Indexes", "Documents", "RevisionDocuments", "Conflicts", "DatabaseRecord", "ReplicationHubCertificates",
	"Identities", "CompareExchange", "Attachments", "CounterGroups", "Subscriptions", "TimeSeries",
	"Tombstones", "CompareExchangeTombstones", "TimeSeriesDeletedRanges",
	"Counters", "LegacyAttachments", "LegacyDocumentDeletions", "LegacyAttachmentDeletions", "RevisionsKept", "Unknown",
}

// String returns the protocol's name for k.
func (k Kind) String() string {
	if k < kindCount {
		return kindNames[k]
	}
	return "Unknown"
}

// Member returns the name of the dump member that holds items of kind k, or "" if there is none.
func (k Kind) Member() string {
	switch {
	case k == Documents:
		return "Docs"
	case k < Counters, k == RevisionsKept:
		return k.String()
	}
	return ""
}

// memberKind is the inverse of Member.
func memberKind(name []byte) (Kind, bool) {
	for k := range Unknown {
		if len(name) > 0 && string(name) == k.Member() {
			return k, true
		}
	}
	return Unknown, false
}

// Kinds is a set of kinds. The zero value is empty.
type Kinds uint32

// KindsDefault is the set of kinds that clients request by default: all kinds before Tombstones.
const KindsDefault = Kinds(1)<<Tombstones - 1

// kindsInDumps is the set of protocol kinds that a dump has members for: all kinds before Counters.
const kindsInDumps = Kinds(1)<<Counters - 1

// KindsAll is the set of all kinds.
const KindsAll = Kinds(1)<<kindCount - 1

// KindsOf returns the set of the given kinds.
func KindsOf(kinds ...Kind) Kinds {
	var s Kinds
	for _, k := range kinds {
		s |= 1 << k
	}
	return s
}

// Has reports whether k is in s.
func (s Kinds) Has(k Kind) bool { return s>>k&1 == 1 }

// String returns the names joined by commas, as in OperateOnTypes, or "None" for the empty set.
func (s Kinds) String() string {
	var names []string
	for k := range kindCount {
		if s.Has(k) {
			names = append(names, k.String())
		}
	}
	if names == nil {
		return kindNone
	}
	return strings.Join(names, ",")
}

// kindNone is the name of the empty set. ParseKinds also accepts it in a list with other names, and
// ignores it there.
const kindNone = "None"

// ParseKinds parses a comma-separated list of case-sensitive names, ignoring spaces around them. An
// empty text is the empty set. The error is an *OptionError.
func ParseKinds(text string) (Kinds, error) {
	var s Kinds
	if strings.TrimSpace(text) == "" {
		return 0, nil
	}
	for name := range strings.SplitSeq(text, ",") {
		name = strings.TrimSpace(name)
		i := slices.Index(kindNames[:], name)
		switch {
		case i >= 0:
			s |= 1 << i
		case name != kindNone:
			return 0, &OptionError{
				Option: "OperateOnTypes", Msg: "unknown item type " + quote(name) + " (available types: " + kindsInDumps.String() + ")",
			}
		}
	}
	return s, nil
}
