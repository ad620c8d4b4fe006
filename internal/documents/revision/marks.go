package revision

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Marks holds what a dump records of a revision in addition to the flags that clients see.
type Marks struct {
	// Flags has FirstRevision, which a revert needs, and Forced, which Enforce needs.
	Flags      docrow.Flags
	IsRepeated bool // see PortableOrder
}

// The names of the marks.
const (
	firstMark    = "First"
	forcedMark   = "Forced"
	repeatedMark = "Repeated"
)

// String returns the names of the marks, separated by ", ".
func (m Marks) String() string {
	var names []string
	if m.Flags&docrow.FirstRevision != 0 {
		names = append(names, firstMark)
	}
	if m.Flags&docrow.Forced != 0 {
		names = append(names, forcedMark)
	}
	if m.IsRepeated {
		names = append(names, repeatedMark)
	}
	return strings.Join(names, ", ")
}

// ParseMarks parses the output of Marks.String. Like docrow.ParseFlags, it ignores unknown names.
func ParseMarks(text string) Marks {
	names := strings.Split(text, ", ")
	m := Marks{IsRepeated: slices.Contains(names, repeatedMark)}
	if slices.Contains(names, firstMark) {
		m.Flags |= docrow.FirstRevision
	}
	if slices.Contains(names, forcedMark) {
		m.Flags |= docrow.Forced
	}
	return m
}
