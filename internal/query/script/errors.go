package script

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ParseError reports a syntax error in a script, with its position.
type ParseError struct {
	Line, Col int    // counted from 1; Col counts characters
	Msg       string // the engine's message, without the position
	Source    string // the complete source
}

func (e *ParseError) Kind() fault.Kind { return fault.Invalid }

// Error returns the position and the message, and the offending line with a caret under the
// position.
func (e *ParseError) Error() string {
	return fmt.Sprintf("script, line %d, column %d: %s\n%s", e.Line, e.Col, e.Msg, excerpt(e.Source, e.Line, e.Col))
}

// ScriptError reports an uncaught exception of a script.
type ScriptError struct { //nolint:revive // Error would hide what threw: the script, not this package
	Name      string // such as "TypeError"; empty if the thrown value is not an Error
	Msg       string // the message of the Error, or the thrown value as a string
	Line, Col int    // counted from 1; 0 if unknown, as when the thrown value is not an Error
	Stack     string // the script's own stack frames, one per line; may be empty
	Source    string // the complete source
	// Output holds the lines that the script wrote with output and console.log before it threw.
	Output []string
	Cause  error // the error of a host function, if the script failed to catch it; otherwise nil
}

// Kind returns the kind of Cause if it is set, and fault.Invalid otherwise.
func (e *ScriptError) Kind() fault.Kind {
	if e.Cause != nil {
		return fault.Of(e.Cause)
	}
	return fault.Invalid
}

func (e *ScriptError) Unwrap() error { return e.Cause }

// Error returns the message. If the position is known, it adds the position and the offending line
// with a caret.
func (e *ScriptError) Error() string {
	var b strings.Builder
	b.WriteString("script")
	if e.Line > 0 {
		fmt.Fprintf(&b, ", line %d, column %d", e.Line, e.Col)
	}
	b.WriteString(": ")
	if e.Name != "" {
		b.WriteString(e.Name + ": ")
	}
	b.WriteString(e.Msg)
	if e.Line > 0 {
		b.WriteString("\n" + excerpt(e.Source, e.Line, e.Col))
	}
	return b.String()
}

// Limit identifies one of the limits of a run.
type Limit string

// The limits. Exceeding StackDepth or Memory throws an exception that the script can catch. The
// others cannot be caught.
const (
	Steps       Limit = "steps"
	Time        Limit = "time"
	Memory      Limit = "memory"
	StackDepth  Limit = "call depth"
	OutputBytes Limit = "output"
	ResultBytes Limit = "result"
	HostCalls   Limit = "host calls"
	SourceBytes Limit = "source"
)

// LimitError reports a script that was stopped for exceeding a limit.
type LimitError struct {
	Limit Limit
	Value string // the value of the limit with its unit: "10000 steps", "1s", "33554432 bytes"
	// Output holds the lines that the script wrote with output and console.log before it was
	// stopped.
	Output []string
}

// Kind returns fault.Timeout for the Time limit, and fault.TooLarge for the others.
func (e *LimitError) Kind() fault.Kind {
	if e.Limit == Time {
		return fault.Timeout
	}
	return fault.TooLarge
}

func (e *LimitError) Error() string {
	return fmt.Sprintf("script stopped: over the limit on %s of %s", e.Limit, e.Value)
}

// IsTimeout reports whether err means that a script exceeded its time limit.
func IsTimeout(err error) bool {
	limit, ok := errors.AsType[*LimitError](err)
	return ok && limit.Limit == Time
}

// UnavailableFunctionError reports a call of a function that is not available in the context in
// which the script runs.
type UnavailableFunctionError struct{ Name string }

func (e *UnavailableFunctionError) Kind() fault.Kind { return fault.Invalid }

func (e *UnavailableFunctionError) Error() string {
	return e.Name + "() is not available in this kind of script"
}

// ResultError reports a value that cannot be converted to JSON, because it is nested too deeply, is
// circular, or has a type that JSON cannot represent.
type ResultError struct{ Msg string }

func (e *ResultError) Kind() fault.Kind { return fault.Invalid }

func (e *ResultError) Error() string { return "result of the script: " + e.Msg }

// EngineError reports a failure of the engine itself. The runtime is discarded, and the next run
// uses another one.
type EngineError struct{ Msg string }

func (e *EngineError) Kind() fault.Kind { return fault.Internal }

func (e *EngineError) Error() string { return "script engine: " + e.Msg }

// ErrClosed is returned after Close.
var ErrClosed = errors.New("script engine is closed")

// excerpt returns the given line of text and, below it, a caret under column col. Both lines are
// indented by two spaces.
func excerpt(text string, line, col int) string {
	for ; line > 1; line-- {
		_, text, _ = strings.Cut(text, "\n")
	}
	text, _, _ = strings.Cut(text, "\n")
	chars := []rune(strings.Map(sanitizeRune, strings.TrimSuffix(text, "\r")))
	caret := min(max(col-1, 0), len(chars))
	from, to := max(0, caret-excerptCharsMax), min(len(chars), caret+excerptCharsMax)
	shown := string(chars[from:to])
	return "  " + shown + "\n  " + strings.Repeat(" ", caret-from) + "^"
}

// excerptCharsMax is the maximum number of characters that an excerpt shows on each side of the
// caret.
const excerptCharsMax = 60

// sanitizeRune returns a space if r would misalign the caret or move the terminal's cursor, and r
// otherwise.
func sanitizeRune(r rune) rune {
	if r < ' ' || r == 0x7f || r == utf8.RuneError {
		return ' '
	}
	return r
}
