package changevector

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
)

// An Entry records that a version includes all writes of one replica up to Etag.
type Entry struct {
	// Tag is the node's human-readable tag, or one of the reserved tags in foreign.go. It has 1 to
	// TagBytesMax capital letters.
	Tag  string
	Etag int64 // not negative
	// DatabaseID identifies a replica of the database, or an epoch of a replica, and is
	// DatabaseIDBytes long. Together with Tag, it identifies the writer.
	DatabaseID string
}

// A Vector is a list of entries, sorted by tag and then by database ID, with at most one entry for
// each such pair. The nil Vector includes no writes.
//
// Parse, With and Merge maintain this invariant, and Compare and Merge rely on it.
type Vector []Entry

// An Order describes how one version relates to another.
type Order uint8

// The results of Compare(a, b). The order is Before if b includes all writes of a and more, and
// Conflict if each includes writes that the other lacks.
const (
	Equal Order = iota
	Before
	After
	Conflict
)

// String returns the order in lower case.
func (o Order) String() string {
	return [...]string{"equal", "before", "after", "conflict"}[o]
}

// Compare returns the order of a relative to b. A missing entry counts as etag 0, unless it is an
// epoch that newer ones imply.
func Compare(a, b Vector) Order {
	if a.maxEpochsPerReplica() >= EpochsMax || b.maxEpochsPerReplica() >= EpochsMax {
		return compareCompacted(a, b)
	}
	return compareEntrywise(a, b)
}

// compareEntrywise is Compare without implied epochs: every missing entry counts as etag 0.
func compareEntrywise(a, b Vector) Order {
	less, greater := false, false
	for len(a) > 0 || len(b) > 0 {
		var etagA, etagB int64
		c := 0
		switch {
		case len(a) == 0:
			c = 1
		case len(b) == 0:
			c = -1
		default:
			c = compareKeys(a[0], b[0])
		}
		if c <= 0 {
			etagA, a = a[0].Etag, a[1:]
		}
		if c >= 0 {
			etagB, b = b[0].Etag, b[1:]
		}
		less = less || etagA < etagB
		greater = greater || etagA > etagB
	}
	return toOrder(less, greater)
}

// toOrder returns the order of a vector a relative to b, given whether a has any etag that is less
// than b's, and any that is greater.
func toOrder(less, greater bool) Order {
	switch {
	case less && greater:
		return Conflict
	case less:
		return Before
	case greater:
		return After
	}
	return Equal
}

// Merge returns the smallest vector that includes both a and b. It has the greater etag for each
// entry.
func Merge(a, b Vector) Vector { return Union(a, b).Compact() }

// Union is like Merge but keeps every entry, including the epochs that newer ones imply.
func Union(a, b Vector) Vector {
	merged := make(Vector, 0, max(len(a), len(b)))
	for len(a) > 0 && len(b) > 0 {
		switch c := compareKeys(a[0], b[0]); {
		case c < 0:
			merged, a = append(merged, a[0]), a[1:]
		case c > 0:
			merged, b = append(merged, b[0]), b[1:]
		default:
			e := a[0]
			e.Etag = max(e.Etag, b[0].Etag)
			merged, a, b = append(merged, e), a[1:], b[1:]
		}
	}
	return append(append(merged, a...), b...)
}

// Intersect returns a vector that both a and b include. It has the lesser etag of each entry that
// both list, and the epochs that one of them lists and the other implies. If one vector contains the
// other, the result is therefore the lesser vector.
func Intersect(a, b Vector) Vector {
	var intersection Vector
	for _, e := range Union(a, b) {
		i, inA := slices.BinarySearchFunc(a, e, compareKeys)
		j, inB := slices.BinarySearchFunc(b, e, compareKeys)
		switch {
		case inA && inB:
			e.Etag = min(a[i].Etag, b[j].Etag)
			intersection = append(intersection, e)
		case inA && b.implies(e), inB && a.implies(e):
			intersection = append(intersection, e)
		}
	}
	return intersection
}

// With returns a copy of v in which the entry for tag and databaseID has the given etag. The entry
// is added if it is missing, and its etag may be lowered. The arguments must satisfy the
// constraints of Entry.
func (v Vector) With(tag string, etag int64, databaseID string) Vector {
	e := Entry{Tag: tag, Etag: etag, DatabaseID: databaseID}
	i, found := slices.BinarySearchFunc(v, e, compareKeys)
	result := make(Vector, 0, len(v)+1)
	result = append(append(result, v[:i]...), e)
	if found {
		i++
	}
	return append(result, v[i:]...)
}

// Alias returns a copy of v in which each database ID is replaced with its hash. The alias is
// concurrent with the vectors of all real replicas, but has the etags of v, so that the aliases of
// two versions are in the same order as the versions, unless those imply epochs.
func (v Vector) Alias() Vector {
	alias := slices.Clone(v)
	for i := range alias {
		hash := sha256.Sum256([]byte(alias[i].DatabaseID))
		alias[i].DatabaseID = base64.RawStdEncoding.EncodeToString(hash[:16])
	}
	slices.SortFunc(alias, compareKeys)
	return alias
}

// Etag returns the etag of the entry for tag and databaseID, or 0 if v has no such entry.
func (v Vector) Etag(tag, databaseID string) int64 {
	i, found := slices.BinarySearchFunc(v, Entry{Tag: tag, DatabaseID: databaseID}, compareKeys)
	if !found {
		return 0
	}
	return v[i].Etag
}

// compareKeys orders entries by tag and then by database ID, ignoring their etags.
func compareKeys(a, b Entry) int {
	if c := strings.Compare(a.Tag, b.Tag); c != 0 {
		return c
	}
	return strings.Compare(a.DatabaseID, b.DatabaseID)
}
