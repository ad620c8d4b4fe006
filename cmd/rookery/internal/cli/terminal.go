package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
)

// TerminalSafe returns a writer that escapes control characters if w is a terminal, and w itself
// otherwise. Without it, text stored in a database could send escape sequences to the user's
// terminal.
func TerminalSafe(w io.Writer) io.Writer {
	if IsTerminal(w) {
		return &escapingWriter{w: w}
	}
	return w
}

// escapingWriter replaces control characters with JSON \u escapes, so that JSON output stays valid.
// It passes newlines and tabs through unchanged.
type escapingWriter struct {
	w       io.Writer
	partial []byte // an incomplete UTF-8 sequence left from the previous write
}

func (e *escapingWriter) Write(p []byte) (int, error) {
	var out []byte
	text := append(e.partial, p...)
	for utf8.FullRune(text) {
		r, size := utf8.DecodeRune(text)
		if text = text[size:]; IsControl(r) && r != '\n' && r != '\t' {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	e.partial = text
	if _, err := e.w.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// WithConfirmation adds the flag --yes, which [Confirm] reads, to cmd.
func WithConfirmation(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool("yes", false, "do not ask for confirmation; required without a terminal")
	return cmd
}

// LineReader shows a prompt, and returns the line that the user enters.
type LineReader func(prompt string) (string, error)

type lineReaderKey struct{}

// WithLineReader returns a context for a command whose confirmations are read by read, and not
// directly from standard input.
func WithLineReader(ctx context.Context, read LineReader) context.Context {
	return context.WithValue(ctx, lineReaderKey{}, read)
}

func readLine(cmd *cobra.Command, prompt string) (string, error) {
	if read, ok := cmd.Context().Value(lineReaderKey{}).(LineReader); ok {
		return read(prompt)
	}
	fmt.Fprint(cmd.ErrOrStderr(), prompt)
	return bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
}

// Confirm asks the user to confirm an irreversible action, and returns nil if the user agrees or
// --yes is set. Without --yes and without a terminal to ask on, it returns a usage error. The
// formatted text completes the sentence "This will".
func Confirm(cmd *cobra.Command, format string, args ...any) error {
	if yes, _ := cmd.Flags().GetBool("yes"); yes {
		return nil
	}
	action := OneLine(fmt.Sprintf(format, args...))
	if in, ok := cmd.InOrStdin().(*os.File); !ok || !IsTerminal(in) || !IsTerminal(cmd.ErrOrStderr()) {
		return Usagef("nothing was changed: this would %s. Add --yes to confirm", action)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "This will %s.\n", action)
	line, _ := readLine(cmd, "Continue? [y/N] ") // A read error without input counts as "no".
	if line = strings.ToLower(strings.TrimSpace(line)); line != "y" && line != "yes" {
		return errors.New("nothing was changed")
	}
	return nil
}

// Notef prints a line to standard error, where it does not mix with the results.
func Notef(cmd *cobra.Command, format string, args ...any) {
	fmt.Fprintln(TerminalSafe(cmd.ErrOrStderr()), fmt.Sprintf(format, args...))
}
