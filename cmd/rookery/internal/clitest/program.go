package clitest

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// A Program builds a command tree. Each run needs a new tree, because flags keep their values.
type Program func() *cobra.Command

// NewProgram returns a program with only the commands from the given constructors.
func NewProgram(constructors ...func() []*cobra.Command) Program {
	return func() *cobra.Command {
		root := &cobra.Command{Use: "rookery"}
		for _, newCommands := range constructors {
			root.AddCommand(newCommands()...)
		}
		cli.FinalizeCommandTree(root)
		return root
	}
}

// Run runs the program with args and the given standard input. It returns the standard output, the
// standard error and the error of the command.
func (p Program) Run(t *testing.T, stdin string, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	var outBuf, errBuf bytes.Buffer
	root := p()
	root.SetArgs(args)
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(&outBuf)
	root.SetErr(&errBuf)
	err = root.ExecuteContext(t.Context())
	return outBuf.String(), errBuf.String(), err
}

// RunCombined runs the program, and returns its exit code and all of its output, including the
// error.
func (p Program) RunCombined(t *testing.T, stdin string, args ...string) (int, string) {
	t.Helper()
	stdout, stderr, err := p.Run(t, stdin, args...)
	if err != nil {
		return cli.ExitCode(err), stdout + stderr + err.Error()
	}
	return 0, stdout + stderr
}

// Expect runs the program, and checks its exit code and that its output contains text.
func (p Program) Expect(t *testing.T, code int, text string, args ...string) {
	t.Helper()
	if gotCode, got := p.RunCombined(t, "", args...); gotCode != code || !strings.Contains(got, text) {
		t.Errorf("rookery %q: exit code %d, output %q; want code %d and output that contains %q", args, gotCode, got, code, text)
	}
}

// ExpectAt returns a function like Expect that passes url as the first argument of each command.
// The function takes the wanted exit code, text that the output must contain, the words of the
// command, and the arguments after url.
func (p Program) ExpectAt(t *testing.T, url string) func(code int, text, command string, args ...string) {
	t.Helper()
	return func(code int, text, command string, args ...string) {
		t.Helper()
		p.Expect(t, code, text, append(append(strings.Fields(command), url), args...)...)
	}
}

// Matcher returns a function that runs the program, checks its output against the regular
// expression want, and returns the standard output. The text to match is the standard output, then
// the standard error, and then "error: " and the message if the command failed. In want, a dot also
// matches a newline.
func (p Program) Matcher(t *testing.T) func(want string, args ...string) string {
	t.Helper()
	return func(want string, args ...string) string {
		t.Helper()
		stdout, stderr, err := p.Run(t, "", args...)
		if err != nil {
			stderr += "error: " + err.Error()
		}
		if !regexp.MustCompile("(?s)" + want).MatchString(stdout + stderr) {
			t.Errorf("rookery %q: stdout %q, stderr %q; want them to match %q", args, stdout, stderr, want)
		}
		return stdout
	}
}
