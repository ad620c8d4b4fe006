package linq

import (
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// CompileError reports an invalid or unsupported definition, with the position of the problem.
type CompileError struct {
	rql.Pos
	Msg    string // what was expected and found, without the position
	Hint   string // how to fix it; may be empty
	Source string // the whole text
}

func (e *CompileError) Kind() fault.Kind { return fault.Invalid }

// Error returns the position and the message, the source line with a caret under the position, and
// the hint.
func (e *CompileError) Error() string {
	s := e.LineColumn() + ": " + e.Msg + "\n" + rql.Excerpt(e.Source, e.Pos)
	if e.Hint != "" {
		s += "\n" + e.Hint
	}
	return s
}

// MapError reports a document on which a map or reduce failed, with the position in the definition.
type MapError struct {
	rql.Pos
	Msg string
}

func (e *MapError) Kind() fault.Kind { return fault.Invalid }

func (e *MapError) Error() string { return e.LineColumn() + ": " + e.Msg }

// position converts a byte offset in text to a position.
func position(text string, off int) rql.Pos {
	off = min(off, len(text))
	start := strings.LastIndexByte(text[:off], '\n') + 1
	return rql.Pos{Off: off, Line: 1 + strings.Count(text[:off], "\n"), Col: 1 + utf8.RuneCountInString(text[start:off])}
}
