package script

import (
	"strings"
	"unicode/utf8"
)

// RewrittenSource is a script's source together with the text that is inserted into it before it is
// compiled, such as the question marks of OptionalChains. The insertions make the script more
// lenient than standard JavaScript, as users expect: for example, reading a member of a missing
// value does not throw. They never change line numbers.
type RewrittenSource struct {
	Original   string
	Insertions []Insertion // sorted by offset
}

// Text returns the source with the insertions applied.
func (s *RewrittenSource) Text() string {
	if len(s.Insertions) == 0 {
		return s.Original
	}
	var b strings.Builder
	off := 0
	for _, insertion := range s.Insertions {
		b.WriteString(s.Original[off:insertion.Off] + insertion.Text)
		off = insertion.Off
	}
	b.WriteString(s.Original[off:])
	return b.String()
}

// OriginalColumn maps a column of the rewritten text to the column in the same line of the
// original. Lines and columns count from 1, and columns count characters.
func (s *RewrittenSource) OriginalColumn(line, col int) int {
	if len(s.Insertions) == 0 {
		return col
	}
	start := 0
	for range line - 1 {
		start += lineLen(s.Original[start:]) + 1
		if start > len(s.Original) {
			return col
		}
	}
	end := start + lineLen(s.Original[start:])
	for _, insertion := range s.Insertions {
		if insertion.Off >= start && insertion.Off <= end && utf8.RuneCountInString(s.Original[start:insertion.Off])+1 < col {
			col -= len(insertion.Text)
		}
	}
	return col
}

// lineLen returns the length of the first line of s, in bytes.
func lineLen(s string) int {
	if i := strings.IndexByte(s, '\n'); i >= 0 {
		return i
	}
	return len(s)
}
