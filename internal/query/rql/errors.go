package rql

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// SyntaxError reports text that is not valid RQL, with the position at which parsing stopped.
type SyntaxError struct {
	Pos
	Msg   string // what was expected and what was found, without the position
	Hint  string // a suggested fix; may be empty
	Query string // the complete query text
}

func (e *SyntaxError) Kind() fault.Kind { return fault.Invalid }

// Error returns the position and the message, the offending line with a caret under the position,
// and the hint.
func (e *SyntaxError) Error() string {
	return formatWithExcerpt(e.LineColumn()+": "+e.Msg, e.Query, e.Pos, e.Hint)
}

// PositionError wraps an error about a query that parsed successfully. Like a SyntaxError, its
// message quotes the offending line.
type PositionError struct {
	Pos
	Err   error
	Query string // the complete query text
}

// WithExcerpt wraps err, an error about query, so that its message quotes the offending line. It
// returns err unchanged if err has no position or is a *SyntaxError, which quotes the line already.
//
// If err has a method MessageAndHint, which returns the problem and a suggested fix, the fix is
// printed below the quoted line.
func WithExcerpt(err error, query string) error {
	positioned, ok := errors.AsType[interface {
		error
		Position() Pos
	}](err)
	if _, isSyntaxError := errors.AsType[*SyntaxError](err); !ok || isSyntaxError {
		return err
	}
	return &PositionError{positioned.Position(), err, query}
}

func (e *PositionError) Error() string {
	message, hint := e.Err.Error(), ""
	if parts, ok := errors.AsType[interface {
		error
		MessageAndHint() (message, hint string)
	}](e.Err); ok {
		message, hint = parts.MessageAndHint()
		message = e.LineColumn() + ": " + message
	}
	return formatWithExcerpt(message, e.Query, e.Pos, hint)
}

// Unwrap returns the underlying error, which determines the fault.Kind.
func (e *PositionError) Unwrap() error { return e.Err }

// formatWithExcerpt returns the message, the line with a caret under the position, and the hint if
// there is one.
func formatWithExcerpt(message, query string, pos Pos, hint string) string {
	message += "\n" + Excerpt(query, pos)
	if hint != "" {
		message += "\n" + hint
	}
	return message
}

// LimitError reports a query that exceeds a limit of this package, such as its length or nesting
// depth.
type LimitError struct {
	Pos
	What string // the limited quantity, such as "query text in bytes" or "nesting"
	Max  int
}

func (e *LimitError) Kind() fault.Kind { return fault.TooLarge }

func (e *LimitError) Error() string {
	return fmt.Sprintf("%s: %s exceeds the limit of %d", e.LineColumn(), e.What, e.Max)
}

// Excerpt returns the line of text that contains p and, below it, a caret under p. Both lines are
// indented by two spaces.
//
// A long line is truncated on both sides of the caret and marked with "…". Tabs are replaced by
// spaces so that the caret lines up.
func Excerpt(text string, p Pos) string {
	off := min(max(p.Off, 0), len(text))
	start := strings.LastIndexByte(text[:off], '\n') + 1
	end := len(text)
	if i := strings.IndexByte(text[off:], '\n'); i >= 0 {
		end = off + i
	}
	before, after := lastChars(text[start:off]), firstChars(strings.TrimRight(text[off:end], "\r"))
	line := strings.Map(sanitizeRune, before+after)
	return "  " + line + "\n  " + strings.Repeat(" ", utf8.RuneCountInString(before)) + "^"
}

// lastChars returns the last excerptCharsMax characters of s, preceded by "…" if s is longer.
func lastChars(s string) string {
	n := utf8.RuneCountInString(s)
	if n <= excerptCharsMax {
		return s
	}
	for ; n > excerptCharsMax; n-- {
		_, size := utf8.DecodeRuneInString(s)
		s = s[size:]
	}
	return "…" + s
}

// firstChars returns the first excerptCharsMax characters of s, followed by "…" if s is longer.
func firstChars(s string) string {
	n := 0
	for i := range s {
		if n == excerptCharsMax {
			return s[:i] + "…"
		}
		n++
	}
	return s
}

// sanitizeRune replaces control characters, which would misalign the caret or move the terminal's
// cursor, with a space.
func sanitizeRune(r rune) rune {
	if r < ' ' || r == 0x7f {
		return ' '
	}
	return r
}
