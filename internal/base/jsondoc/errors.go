package jsondoc

import (
	"fmt"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// A SyntaxError reports where and why a text was rejected as a document. Its kind is fault.Invalid,
// or fault.TooLarge if a size limit was exceeded.
type SyntaxError struct {
	Off  int    // byte offset in the text
	Line int    // starts at 1; lines end with \n
	Col  int    // position in the line, in characters, starting at 1
	Msg  string // what is wrong
	Hint string // how to fix it; may be empty

	tooLarge bool
}

// Error returns a message such as `line 3, column 14: property "name" appears twice in one object`,
// followed by the hint.
func (e *SyntaxError) Error() string {
	s := fmt.Sprintf("line %d, column %d: %s", e.Line, e.Col, e.Msg)
	if e.Hint != "" {
		s += " (" + e.Hint + ")"
	}
	return s
}

func (e *SyntaxError) Kind() fault.Kind {
	if e.tooLarge {
		return fault.TooLarge
	}
	return fault.Invalid
}

// newSyntaxError returns the error for the byte at off in text.
func newSyntaxError(text []byte, off int, msg, hint string) *SyntaxError {
	line, lineStart := 1, 0
	for i, c := range text[:off] {
		if c == '\n' {
			line, lineStart = line+1, i+1
		}
	}
	col := utf8.RuneCount(text[lineStart:off]) + 1
	return &SyntaxError{Off: off, Line: line, Col: col, Msg: msg, Hint: hint}
}

// A CorruptError reports that stored bytes are not a valid encoded document.
type CorruptError struct {
	Off int // offset in the stored bytes at which the first error was detected
	Msg string
}

func (e *CorruptError) Error() string {
	return fmt.Sprintf("stored document, byte %d: %s", e.Off, e.Msg)
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

// A PathError reports that the path of an edit cannot be followed.
type PathError struct {
	Path []string
	At   int // index of the element of Path that could not be followed
	Msg  string
}

func (e *PathError) Error() string {
	return fmt.Sprintf("path %q, part %d: %s", e.Path, e.At+1, e.Msg)
}

func (e *PathError) Kind() fault.Kind { return fault.Invalid }
