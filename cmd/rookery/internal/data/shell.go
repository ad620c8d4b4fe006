package data

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"github.com/reeflective/readline"
	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newShellCommand() *cobra.Command {
	var flags queryFlags
	cmd := &cobra.Command{
		Use:   "shell URL/DATABASE",
		Short: "Open an interactive query shell",
		Long: `Run queries interactively. Press Enter to run a query. It continues on the next line while a bracket or quote is open, or if
the line ends with "\". Press Tab to complete keywords, collections, indexes and fields. Type .help for all commands.
Ctrl-C cancels a running query or preview, and answers a question with no.

A query with "update", and the commands .put and .delete, show what will change, and then ask. They need write access.

In text that is piped or pasted, end each query, also one after .delete, with ";" at the end of a line.
The first error stops the run of that text.`,
		Example: "  rookery shell http://127.0.0.1:8080/Northwind",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			db, err := cli.ParseDatabaseURL(args[0])
			if err != nil {
				return err
			}
			qr, err := newQueryRunner(cmd, db, flags)
			if err != nil {
				return err
			}
			s := &shell{queryRunner: qr, cmd: cmd}
			if in, ok := cmd.InOrStdin().(*os.File); ok && cli.IsTerminal(in) {
				return s.runInteractive(cmd.Context())
			}
			if err := s.runScript(cmd.Context(), cmd.InOrStdin()); !errors.Is(err, errQuit) {
				return err
			}
			return nil
		},
	}
	flags.register(cmd)
	return cli.Requires(access.ReadDatabase, "POST /databases/{db}/queries", cli.WithConfirmation(cmd))
}

// shell is the query shell. It reads standard input, and runs queries and dot commands: the shell's
// own commands, such as .help.
type shell struct {
	*queryRunner
	cmd           *cobra.Command
	completer     completer
	isInteractive bool
}

// errQuit is returned by the command .quit to end the shell.
var errQuit = errors.New("quit")

// runInteractive reads and runs input from a terminal until the user quits.
func (s *shell) runInteractive(ctx context.Context) error {
	s.completer = completer{db: s.db, fieldCache: map[string][]string{}}
	if err := s.completer.loadNames(ctx); err != nil {
		return err
	}
	s.isInteractive = true
	s.cmd.SetContext(cli.WithLineReader(ctx, readAnswer))
	editor, err := newEditor(s.db.Name + "> ")
	if err != nil {
		return err
	}
	editor.Prompt.Secondary(func() string { return strings.Repeat(" ", len(s.db.Name)) + "… " })
	editor.AcceptMultiline = func(text []rune) bool { return isAcceptedByEnter(string(text)) }
	editor.Completer = func(text []rune, cursor int) readline.Completions {
		word, candidates := s.completer.complete(ctx, string(text[:cursor]))
		// NoSort preserves the order of the candidates, in which fields come before keywords. Do
		// not also call NoSpace: it makes the editor remove the last letter of a completion when a
		// space follows.
		list := readline.CompleteValues(candidates...).NoSort()
		list.PREFIX = word
		return list
	}
	if name, err := historyFile(); err == nil {
		editor.History.AddFromFile("queries", name)
	}
	fmt.Fprintln(s.stderr, "Type a query, for example: from Orders limit 5. Type .help for help, Ctrl-D to exit.")
	for {
		text, err := editor.Readline()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if errors.Is(err, readline.ErrInterrupt) {
			continue
		}
		if err != nil {
			return err
		}
		if err = s.runScript(ctx, strings.NewReader(text)); errors.Is(err, errQuit) {
			return nil
		}
		if err != nil {
			fmt.Fprintln(s.stderr, err)
		}
	}
}

// runScript runs the queries and dot commands from a file or a pipe, and stops at the first error.
// It also runs text from the editor, into which several of them may have been pasted.
func (s *shell) runScript(ctx context.Context, in io.Reader) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 4<<20) // the maximum query size that a server accepts
	var text strings.Builder
	for isFirst := true; lines.Scan(); isFirst = false {
		line := lines.Text()
		// White space after a backslash must not keep it from continuing the line.
		if trimmed := strings.TrimRight(line, " \t\r"); strings.HasSuffix(trimmed, "\\") {
			line = trimmed
		}
		if isFirst {
			line = strings.TrimPrefix(line, byteOrderMark)
		}
		if interruptsDelete(text.String(), line) {
			return cli.Usagef(`the query of .delete did not run: end it with ";" before the line %q`, line)
		}
		text.WriteString(line)
		text.WriteByte('\n')
		if !s.isWholeInput(text.String()) {
			continue
		}
		if err := s.run(ctx, text.String()); err != nil {
			return err
		}
		text.Reset()
	}
	if err := lines.Err(); err != nil {
		return err
	}
	return s.run(ctx, text.String())
}

// run runs one input, which is a query or a dot command.
func (s *shell) run(ctx context.Context, text string) error {
	text = strings.TrimSpace(strings.ReplaceAll(text, "\\\n", "\n"))
	if text == "" || text == ";" {
		return nil
	}
	name, argument, isDotCommand := cutDotCommand(text)
	isUpdate := false
	if q, err := rql.Parse(text); err == nil {
		isUpdate = q.Update != nil
	}
	switch {
	case s.flags.explain && (isUpdate || name == "put" || name == "delete"):
		return cli.Usagef("nothing was changed: a shell with --explain does not write")
	case isDotCommand:
		return s.runDotCommand(ctx, name, argument)
	case isUpdate:
		return s.patchByQuery(text)
	}
	return s.cancelOnInterrupt(ctx, func(ctx context.Context) error { return s.runQuery(ctx, text) })
}

// errInterrupted is the result of a query that the user has canceled with Ctrl-C.
var errInterrupted = errors.New("canceled")

// cancelOnInterrupt calls read. In a terminal, Ctrl-C cancels its context instead of ending the
// shell. Writes must not use it, because the outcome of a canceled request is unknown.
func (s *shell) cancelOnInterrupt(ctx context.Context, read func(context.Context) error) error {
	if !s.isInteractive {
		return read(ctx)
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	// Restore default signal handling, so that a second interrupt kills the process.
	context.AfterFunc(ctx, stop)
	err := read(ctx)
	if err != nil && ctx.Err() != nil {
		return errInterrupted
	}
	return err
}

// shellHelp lists the dot commands.
const shellHelp = `.output FORMAT  set the output format: table, json, ndjson, csv or spreadsheet
.param N=VALUE  set the parameter $N to a JSON value or a plain string
.params         list parameters
.explain QUERY  show which indexes could answer a query
.timings        turn query timings on or off
.collections    list collections
.schema [NAME]  show the fields of a collection, or of all
.indexes        list indexes
.put ID JSON    create or replace a document
.delete ID      delete a document, or with a query in place of ID, all its matches
.quit           exit (or press Ctrl-D)

To change documents, use a query such as: from Orders where Freight < 1 update { this.Freight = 1 }
`

func (s *shell) runDotCommand(ctx context.Context, name, argument string) error {
	switch name {
	case "help":
		fmt.Fprint(s.stderr, shellHelp)
	case "output":
		return s.setOutput(argument)
	case "param":
		return s.setParam(argument)
	case "params":
		for name, value := range s.params {
			fmt.Fprintf(s.stderr, "$%s = %s\n", name, value)
		}
	case "explain":
		if argument == "" {
			return errors.New(".explain needs a query: .explain from Orders where Total > 10")
		}
		return s.explain(ctx, argument)
	case "timings":
		s.flags.timings = !s.flags.timings
		fmt.Fprintf(s.stderr, "timings: %t\n", s.flags.timings)
	case "collections", "indexes":
		if err := s.completer.loadNamesFrom(ctx, s.db); err != nil {
			return err
		}
		list := s.completer.collections
		if name == "indexes" {
			list = s.completer.indexes
		}
		for _, name := range list {
			fmt.Fprintln(s.out, name)
		}
	case "schema":
		return s.cancelOnInterrupt(ctx, func(ctx context.Context) error {
			flags := schemaFlags{sample: schema.SampleDefault}
			return showSchemas(ctx, s.out, s.stderr, s.db, strings.Trim(argument, `'";`), flags)
		})
	case "put":
		return s.putDocument(argument)
	case "delete":
		return s.deleteDocuments(argument)
	case "quit", "exit":
		return errQuit
	default:
		return fmt.Errorf("unknown command .%s: type .help for a list", name)
	}
	return nil
}
