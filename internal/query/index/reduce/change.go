package reduce

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// GroupID identifies a group for as long as it has rows. Groups that are created later have higher
// IDs.
type GroupID uint64

// String returns the name under which the inverted index stores the group's result, in place of a
// document ID. The name is a letter that encodes the number of digits, followed by the group ID in
// decimal, as in "a7" and "b42". Names therefore sort like group IDs, so results that are adjacent
// in the inverted index are also stored next to each other by this package.
func (g GroupID) String() string {
	text := strconv.AppendUint([]byte{'a'}, uint64(g), 10)
	text[0] += byte(len(text) - 2)
	return string(text)
}

// ParseGroupID parses the output of GroupID.String.
func ParseGroupID(s string) (GroupID, bool) {
	if len(s) < 2 || int(s[0]) != 'a'+len(s)-2 {
		return 0, false
	}
	n, err := strconv.ParseUint(s[1:], 10, 64)
	return GroupID(n), err == nil && n != 0
}

// Change reports the new result of a group.
type Change struct {
	Group GroupID
	// Key is the encoded group key. Unlike Group, it is the same in every index with the same
	// definition. It is valid for as long as Result is.
	Key    []byte
	Result jsondoc.Doc // the new result; nil if the group has no rows left, or if Err is set
	// Err is set if the group has rows but the reduce function failed. The function is retried when
	// the group next changes.
	Err error
}
