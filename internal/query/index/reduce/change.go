package reduce

import (
	"strconv"
	"strings"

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
	Key        []byte
	Result     jsondoc.Doc // the new result; nil if the group has no rows left, or if Err is set
	OldOutputs int         // the number of outputs in the previous result
	// Err is set if the group has rows but the reduce function failed. The function is retried when
	// the group next changes.
	Err error
}

// CountOutputs returns the number of objects in the result of a group, which may be nil. Only a
// GeneralFunction can produce another number than 1.
func CountOutputs(result jsondoc.Doc) int {
	switch {
	case len(result) == 0:
		return 0
	case result.Root().Kind() == jsondoc.Array:
		return result.Root().Len()
	}
	return 1
}

// Output returns object i in the result of a group.
func Output(result jsondoc.Doc, i int) jsondoc.Doc {
	if root := result.Root(); root.Kind() == jsondoc.Array {
		return root.At(i).Doc()
	}
	return result
}

// OutputName returns the name of output i of a group. For the first one, that is GroupID.String.
func (g GroupID) OutputName(i int) string {
	if i == 0 {
		return g.String()
	}
	return g.String() + "." + GroupID(i).String()
}

// ParseOutputName is the inverse of GroupID.OutputName.
func ParseOutputName(s string) (g GroupID, i int, ok bool) {
	group, output, _ := strings.Cut(s, ".")
	g, ok = ParseGroupID(group)
	n, _ := ParseGroupID(output)
	return g, int(n), ok
}
