package revision

import (
	"bytes"
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
)

// A Key is the position of a revision in its document's history. The replica that makes the revision
// assigns the key, which then travels with it. The zero Key means that the position is unknown.
//
// A key follows the rank of its version (see package version), so the winner of a conflict is the
// newest revision. It is then raised above the newest revision that the writer has, so a successor
// comes last even if the clock has gone back, or the document was deleted and its tombstone purged.
type Key struct {
	ClusterTx int64 // grows with each cluster-wide transaction in the history
	Rank      int64 // the time of the user's write that the version is or derives from
	Ticks     int64 // the time of the version itself
}

// KeyAt returns the key of a user's write at the given time, in a history without cluster-wide writes.
func KeyAt(ticks int64) Key { return Key{Rank: ticks, Ticks: ticks} }

// NewKey returns the key that follows from the change vector, the rank and the time of a version.
func NewKey(vector []byte, rank, ticks int64) Key {
	key := Key{Rank: rank, Ticks: ticks}
	if !bytes.Contains(vector, []byte(changevector.RaftTag+":")) && !bytes.Contains(vector, []byte(changevector.ForeignRaftTag+":")) {
		return key
	}
	for _, e := range parseVector(vector).Version() {
		if e.Tag == changevector.ForeignRaftTag {
			key.ClusterTx += min(e.Etag, keyPartMax-key.ClusterTx)
		}
	}
	return key
}

// IsZero reports whether the key is unknown.
func (k Key) IsZero() bool { return k == Key{} }

// Compare returns a negative number if k is older than other, and a positive one if it is newer.
func (k Key) Compare(other Key) int {
	return cmp.Or(cmp.Compare(k.ClusterTx, other.ClusterTx), k.compareTimes(other))
}

func (k Key) compareTimes(other Key) int {
	return cmp.Or(cmp.Compare(k.Rank, other.Rank), cmp.Compare(k.Ticks, other.Ticks))
}

// After returns k, raised as far as necessary to follow previous, which may be zero. The times alone
// then also order the two keys, which is all that a dump preserves.
func (k Key) After(previous Key) Key {
	if previous.IsZero() {
		return k
	}
	k.ClusterTx = max(k.ClusterTx, previous.ClusterTx)
	if k.compareTimes(previous) <= 0 {
		k.Rank = previous.Rank
		k.Ticks = max(k.Ticks, previous.Ticks+1)
	}
	return k
}

// String returns the three parts in decimal, separated by periods.
func (k Key) String() string { return fmt.Sprintf("%d.%d.%d", k.ClusterTx, k.Rank, k.Ticks) }

// ParseKey parses the output of Key.String.
func ParseKey(text string) (Key, error) {
	var parts [3]int64
	fields := strings.SplitN(text, ".", len(parts))
	for i, field := range fields {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil || len(fields) < len(parts) || n > keyPartMax || n < -keyPartMax || i == 0 && n < 0 {
			return Key{}, fault.Errorf(fault.Invalid, "%.80q is not the order key of a revision", text)
		}
		parts[i] = n
	}
	// A key at the limit is lowered, so that the keys of its successors are valid too.
	return Key{ClusterTx: parts[0], Rank: parts[1], Ticks: min(parts[2], keyPartMax-keyPartMax/4)}, nil
}
