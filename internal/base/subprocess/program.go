package subprocess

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
	// stderrBytesMax is how much of the end of a program's standard error is retained.
	stderrBytesMax = 1024
	// pipeWait is how long the children of a program may keep its output pipes open after it has
	// exited. After that, the run counts as failed.
	pipeWait = time.Second
)

// A Program is an executable with its arguments.
type Program struct {
	Path      string // empty if no program is configured
	Arguments string // separated by spaces; use quotes to include spaces
	// Timeout is how long the program may run before it is killed, on Unix together with its
	// children. It must be positive.
	Timeout time.Duration
}

// A Request specifies the operation that a program should perform, so that one program can serve
// several purposes.
type Request struct {
	Operation string
	// Name and Value are the optional arguments of the operation, such as the name and the value of
	// a DNS record.
	Name, Value string `json:",omitempty"`
}

// Call is like Run, with r encoded as one line of JSON as the input. The JSON object has an
// additional property, Version, which is 1.
func (p Program) Call(ctx context.Context, r Request, outputBytesMax int) ([]byte, error) {
	line, err := json.Marshal(struct {
		Version int
		Request
	}{1, r})
	if err != nil {
		return nil, err
	}
	return p.Run(ctx, append(line, '\n'), outputBytesMax)
}

// Run runs the program with input on its standard input, and returns its standard output. The
// caller owns the result, and may clear it to erase a secret. If the output is longer than
// outputBytesMax, Run fails with the reason OutputTooLong, except that a limit of 0 discards all
// output. Any error is an *Error.
func (p Program) Run(ctx context.Context, input []byte, outputBytesMax int) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	out, stderr := &fixedBuffer{bytes: make([]byte, 0, outputBytesMax)}, &tailBuffer{}
	cmd := exec.CommandContext(ctx, p.Path, splitArguments(p.Arguments)...)
	cmd.Stdin, cmd.Stderr, cmd.WaitDelay = bytes.NewReader(input), stderr, pipeWait
	if outputBytesMax > 0 {
		cmd.Stdout = out
	}
	killWithChildren(cmd)
	err := cmd.Run()
	runErr := &Error{Path: p.Path, Stderr: stderr.text()}
	_, isExitError := errors.AsType[*exec.ExitError](err)
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		runErr.Reason = TimedOut
	case out.overflowed:
		runErr.Reason = OutputTooLong
	case err == nil:
		return out.bytes, nil
	case isExitError, errors.Is(err, exec.ErrWaitDelay), ctx.Err() != nil:
		runErr.Reason, runErr.Err = Failed, err
	default:
		runErr.Reason, runErr.Err = CannotStart, err
	}
	clear(out.bytes)
	return nil, runErr
}

// A Reason describes how a program failed.
type Reason string

// The reasons for a failure. Failed covers an unsuccessful exit, a canceled context, and children
// that keep the output pipes open for longer than pipeWait.
const (
	CannotStart   Reason = "cannot be started"
	TimedOut      Reason = "timed out"
	OutputTooLong Reason = "printed too much"
	Failed        Reason = "failed"
)

// An Error reports a failed run. It contains neither the arguments nor the standard output, which
// may be secret.
type Error struct {
	Path   string
	Reason Reason
	Stderr string // the end of standard error, as one line
	Err    error  // error from the operating system; may be nil
}

func (e *Error) Unwrap() error { return e.Err }

func (e *Error) Error() string {
	text := fmt.Sprintf("program %q %s", e.Path, e.Reason)
	if e.Err != nil {
		text += fmt.Sprintf(" (%v)", e.Err)
	}
	if e.Stderr != "" {
		text += fmt.Sprintf(" with the message %q", e.Stderr)
	}
	return text
}

// A fixedBuffer accepts writes up to its capacity, and fails on more. It never reallocates, so it
// leaves no stray copies of a secret, and clearing its slice erases the output.
type fixedBuffer struct {
	bytes      []byte
	overflowed bool
}

func (b *fixedBuffer) Write(p []byte) (int, error) {
	if len(b.bytes)+len(p) > cap(b.bytes) {
		b.overflowed = true
		return 0, errors.New("too much output")
	}
	b.bytes = append(b.bytes, p...)
	return len(p), nil
}

// A tailBuffer retains the last stderrBytesMax bytes written to it.
type tailBuffer struct{ bytes []byte }

func (t *tailBuffer) Write(p []byte) (int, error) {
	t.bytes = append(t.bytes, p...)
	t.bytes = t.bytes[max(0, len(t.bytes)-stderrBytesMax):]
	return len(p), nil
}

// text returns the retained bytes as one printable line, for use in an error message.
func (t *tailBuffer) text() string {
	b := bytes.ToValidUTF8(t.bytes, []byte("?"))
	for len(b) > 0 && !utf8.RuneStart(b[0]) {
		b = b[1:]
	}
	return strings.Join(strings.FieldsFunc(string(b), func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }), " ")
}

// splitArguments splits text at white space. Single or double quotes preserve white space. There
// are no escapes, so backslashes in Windows paths need no special treatment.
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
