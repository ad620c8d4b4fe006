package jsmap

import (
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// CompileError reports an invalid definition, with the position of the problem.
type CompileError struct {
	rql.Pos
	Msg        string // without the position
	Hint       string // how to fix it; may be empty
	SourceName string // name of the additional source that has the error; empty for a map or reduce
	Source     string // the whole text that Pos refers to: the map, the reduce or that additional source
}

func (e *CompileError) Kind() fault.Kind { return fault.Invalid }

// Error returns the position and the message, the source line with a caret under the position, and
// the hint.
func (e *CompileError) Error() string {
	s := e.LineColumn() + ": " + e.Msg + "\n" + rql.Excerpt(e.Source, e.Pos)
	if e.SourceName != "" {
		s = e.SourceName + ", " + s
	}
	if e.Hint != "" {
		s += "\n" + e.Hint
	}
	return s
}

func newCompileError(text string, off int, msg, hint string) *CompileError {
	start := strings.LastIndexByte(text[:off], '\n') + 1
	pos := rql.Pos{Off: off, Line: 1 + strings.Count(text[:off], "\n"), Col: 1 + utf8.RuneCountInString(text[start:off])}
	return &CompileError{Pos: pos, Msg: msg, Hint: hint, Source: text}
}

// MapError reports that a map failed for one item, or that a reduce failed for some rows.
type MapError struct {
	Position string // such as "line 3, column 14"; empty if unknown
	Msg      string
	cause    error
}

func (e *MapError) Kind() fault.Kind { return fault.Invalid }

func (e *MapError) Error() string {
	if e.Position == "" {
		return e.Msg
	}
	return e.Position + ": " + e.Msg
}

// Unwrap returns the underlying error, which is usually from the script engine, or nil if there is
// none.
func (e *MapError) Unwrap() error { return e.cause }
