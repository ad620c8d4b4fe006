package dump

import (
	"fmt"
	"strconv"
	"strings"
)

// Position is a position in the uncompressed text.
type Position struct {
	Off  int64 // byte offset from the start
	Line int64 // from 1; lines end with \n; in BSON, an item's number, or 0 outside of items
	Col  int64 // byte position in the line, from 1
}

// String returns a text such as `line 3, column 14 (byte 512)`.
func (p Position) String() string {
	if p.Line == 0 {
		return fmt.Sprintf("byte %d", p.Off)
	}
	return fmt.Sprintf("line %d, column %d (byte %d)", p.Line, p.Col, p.Off)
}

// Mark records how far a Reader has read. Another Reader of the same file can resume there with
// SkipTo. Messages for users call it a marker.
type Mark struct {
	Items int64 // number of items returned or skipped, of all kinds, including bad ones
	Off   int64 // offset of the end of the last item in the uncompressed text; 0 if Items is 0
}

// String returns `items:off`, which ParseMark accepts.
func (m Mark) String() string {
	return strconv.FormatInt(m.Items, 10) + ":" + strconv.FormatInt(m.Off, 10)
}

// ParseMark parses the output of Mark.String. The error is a *MarkError.
func ParseMark(s string) (Mark, error) {
	items, off, _ := strings.Cut(s, ":")
	n, err1 := strconv.ParseInt(items, 10, 64)
	o, err2 := strconv.ParseInt(off, 10, 64)
	if m := (Mark{Items: n, Off: o}); err1 == nil && err2 == nil && n >= 0 && o >= 0 && m.String() == s {
		return m, nil
	}
	return Mark{}, &MarkError{Text: s}
}
