package docrow

import (
	"encoding/binary"
	"strings"
)

// Flags say what a document has besides its body, and where it comes from.
type Flags uint32

// The flags. Their values are part of the format.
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
	Artificial // nobody wrote the document: it was made of others
	FromIndex  // by an index
)

// Flags that are the store's own: DecodeFlags leaves them out, and nobody sees them.
const (
	// Dated is set in the row of a document whose metadata names a time at which something is to happen to it.
	Dated Flags = 1 << 31
	// First is set in the row of a revision that keeps the state in which its document was created: before that there was none.
	First Flags = 1 << 30
	// Forced is set in the row of a revision that somebody asked for, and no policy.
	Forced Flags = 1 << 29

	// Late is set in the row of a revision that was made when the document had changed since, and of a document or tombstone that two versions became. Copies that have all writes in its change vector
	// may still lack it.
	Late Flags = 1 << 28

	// Begins is set in the first row with flags that a command writes, where there are other copies: they are to see all that it wrote at once.
	Begins Flags = 1 << 27

	// HasOrigin is set in the row of a document, tombstone or conflicting version whose field of
	// flags ends with an Origin.
	HasOrigin Flags = 1 << 26

	// Cleanup is never stored. It marks a change, on its way to another cluster, that completes a
	// tentative delete.
	Cleanup Flags = 1 << 25

	own = Dated | First | Forced | Late | Begins | HasOrigin | Cleanup
)

// AllFlags returns the flags in a field, also those that are the store's own.
func AllFlags(field []byte) Flags {
	if len(field) < flagsBytes {
		return 0
	}
	return Flags(binary.BigEndian.Uint32(field))
}

// flagNames are the words of @flags, by bit.
var flagNames = [...]string{
	"HasRevisions", "Revision", "DeleteRevision", "HasAttachments", "HasCounters", "HasTimeSeries", "Conflicted",
	"Resolved", "FromReplication", "FromClusterTransaction", "Reverted",
	"Artificial", "FromIndex",
}

// Append appends the names of the flags that are set, ", " between them: nothing for zero.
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

// ParseFlags reads what Append wrote. Words that are no flags are passed over.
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
