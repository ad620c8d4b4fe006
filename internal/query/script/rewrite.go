package script

import (
	"strings"
	"unicode/utf8"
)

// RewrittenSource is a script's source with insertions that make it behave as users of a more
// lenient engine expect. Insertions never change line numbers.
type RewrittenSource struct {
	Original   string
	Insertions []Insertion // sorted by offset
}

// Text returns the source with the insertions applied.
func (m *RewrittenSource) Text() string {
	if len(m.Insertions) == 0 {
		return m.Original
	}
	var b strings.Builder
	off := 0
	for _, i := range m.Insertions {
		b.WriteString(m.Original[off:i.Off] + i.Text)
		off = i.Off
	}
	b.WriteString(m.Original[off:])
	return b.String()
}

// OriginalColumn maps a column of the rewritten text to the column in the same line of the
// original.
func (m *RewrittenSource) OriginalColumn(line, col int) int {
	if len(m.Insertions) == 0 {
		return col
	}
	start := 0
	for range line - 1 {
		start += lineLen(m.Original[start:]) + 1
		if start > len(m.Original) {
			return col
		}
	}
	end := start + lineLen(m.Original[start:])
	for _, i := range m.Insertions {
		if i.Off >= start && i.Off <= end && utf8.RuneCountInString(m.Original[start:i.Off])+1 < col {
			col -= len(i.Text)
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
