package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
)

// forTerminal returns w, or for a terminal a writer that shows control characters instead of letting them act.
func forTerminal(w io.Writer) io.Writer {
	if isTerminal(w) {
		return &escapingWriter{w: w}
	}
	return w
}

// escapingWriter writes control characters as JSON does, so JSON stays valid. Line breaks and tabs pass.
type escapingWriter struct {
	w     io.Writer
	begun []byte // the first bytes of a character
}

func (e *escapingWriter) Write(p []byte) (int, error) {
	var out []byte
	text := append(e.begun, p...)
	for utf8.FullRune(text) {
		r, size := utf8.DecodeRune(text)
		if text = text[size:]; isControl(r) && r != '\n' && r != '\t' {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	e.begun = text
	if _, err := e.w.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// withConfirmation gives a command the flag that confirm looks for.
func withConfirmation(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool("yes", false, "do not ask for confirmation; required without a terminal")
	return cmd
}

// confirm returns nil if the user wants what cannot be undone. The text completes "This will".
func confirm(cmd *cobra.Command, format string, args ...any) error {
	if yes, _ := cmd.Flags().GetBool("yes"); yes {
		return nil
	}
	what := oneLine(fmt.Sprintf(format, args...))
	if in, ok := cmd.InOrStdin().(*os.File); !ok || !isTerminal(in) || !isTerminal(cmd.ErrOrStderr()) {
		return usagef("nothing was changed: this would %s. Add --yes to confirm", what)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "This will %s. Continue? [y/N] ", what)
	line, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n') // no answer is a no
	if line = strings.ToLower(strings.TrimSpace(line)); line != "y" && line != "yes" {
		return errors.New("nothing was changed")
	}
	return nil
}

// note prints a line for people, beside the results.
func note(cmd *cobra.Command, format string, args ...any) {
	fmt.Fprintln(forTerminal(cmd.ErrOrStderr()), fmt.Sprintf(format, args...))
}
