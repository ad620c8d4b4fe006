package program

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	// stderrBytesMax is how much is kept of what a program says on standard error: the end.
	stderrBytesMax = 1024
	// pipeWait is how long the children of a program that has ended may keep its output open.
	pipeWait = time.Second
)

// Program is an executable with its arguments.
type Program struct {
	Path      string        // empty: there is none
	Arguments string        // spaces separate them; quotes keep spaces
	Timeout   time.Duration // above 0; it includes the program's children
}

// Request says what is wanted of a program, so that one program can serve several purposes.
type Request struct {
	Operation   string
	Name, Value string `json:",omitempty"`
}

// Ask is Run with a request, as one line of JSON.
func (p Program) Ask(ctx context.Context, r Request, outputBytesMax int) ([]byte, error) {
	line, err := json.Marshal(struct {
		Version int
		Request
	}{1, r})
	if err != nil {
		return nil, err
	}
	return p.Run(ctx, append(line, '\n'), outputBytesMax)
}

// Run gives the program input, and returns its output, which the caller may clear. With a limit of 0, the output is discarded. Errors are *Error.
func (p Program) Run(ctx context.Context, input []byte, outputBytesMax int) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	out, said := &head{bytes: make([]byte, 0, outputBytesMax)}, &tail{}
	cmd := exec.CommandContext(ctx, p.Path, splitArguments(p.Arguments)...)
	cmd.Stdin, cmd.Stderr, cmd.WaitDelay = bytes.NewReader(input), said, pipeWait
	if outputBytesMax > 0 {
		cmd.Stdout = out
	}
	killWithChildren(cmd)
	err := cmd.Run()
	why := &Error{Path: p.Path, Said: said.text()}
	_, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		why.Reason = TimedOut
	case out.full:
		why.Reason = TooLong
	case err == nil:
		return out.bytes, nil
	case exited, errors.Is(err, exec.ErrWaitDelay), ctx.Err() != nil:
		why.Reason, why.Err = Failed, err
	default:
		why.Reason, why.Err = CannotStart, err
	}
	clear(out.bytes)
	return nil, why
}

// Reason says how a program went wrong.
type Reason string

// The reasons.
const (
	CannotStart Reason = "cannot be started"
	TimedOut    Reason = "timed out"
	TooLong     Reason = "printed too much"
	Failed      Reason = "failed"
)

// Error reports a run without a result. It has neither the arguments nor the output, which may be secret.
type Error struct {
	Path   string
	Reason Reason
	Said   string // the end of standard error, as one line
	Err    error  // of the operating system; may be nil
}

func (e *Error) Unwrap() error { return e.Err }

func (e *Error) Error() string {
	text := fmt.Sprintf("program %q %s", e.Path, e.Reason)
	if e.Err != nil {
		text += fmt.Sprintf(" (%v)", e.Err)
	}
	if e.Said != "" {
		text += fmt.Sprintf(" with the message %q", e.Said)
	}
	return text
}

// head keeps what fits its capacity, and refuses more. Its bytes never move, so that clearing them clears all.
type head struct {
	bytes []byte
	full  bool
}

func (h *head) Write(p []byte) (int, error) {
	if len(h.bytes)+len(p) > cap(h.bytes) {
		h.full = true
		return 0, errors.New("too much output")
	}
	h.bytes = append(h.bytes, p...)
	return len(p), nil
}

// tail keeps the end of what is written to it.
type tail struct{ bytes []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.bytes = append(t.bytes, p...)
	t.bytes = t.bytes[max(0, len(t.bytes)-stderrBytesMax):]
	return len(p), nil
}

// text is what was kept, as one line that may stand in a message.
func (t *tail) text() string {
	b := bytes.ToValidUTF8(t.bytes, []byte("?"))
	for len(b) > 0 && !utf8.RuneStart(b[0]) {
		b = b[1:]
	}
	return strings.Join(strings.FieldsFunc(string(b), func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }), " ")
}

// splitArguments cuts text at blanks. Quotes, double or single, keep blanks; there are no escapes, so a backslash stands for
// itself and Windows paths need no care.
func splitArguments(text string) []string {
	var list []string
	var word strings.Builder
	var quote rune
	inWord := false
	for _, r := range text {
		switch {
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(r)
		case r == '"' || r == '\'':
			quote, inWord = r, true
		case unicode.IsSpace(r):
			if inWord {
				list = append(list, word.String())
			}
			word.Reset()
			inWord = false
		default:
			word.WriteRune(r)
			inWord = true
		}
	}
	if inWord {
		list = append(list, word.String())
	}
	return list
}
