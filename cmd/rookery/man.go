package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// newManCommand returns the command that writes the man pages. It is meant for packagers, so it is
// hidden from the help.
func newManCommand() *cobra.Command {
	return cli.UsesFiles(&cobra.Command{
		Use: "man DIR", Short: "Write a man page for each command to a directory", Hidden: true, Args: cobra.ExactArgs(1),
		Example: "  rookery man ./man1",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			return writeManPages(args[0], cmd.Root())
		},
	})
}

// writeManPages writes the man pages of cmd and of all its subcommands to dir. The pages contain no
// date, so that package builds are reproducible.
func writeManPages(dir string, cmd *cobra.Command) error {
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			if err := writeManPages(dir, sub); err != nil {
				return err
			}
		}
	}
	return os.WriteFile(filepath.Join(dir, manName(cmd)+".1"), []byte(manPage(cmd)), 0o644)
}

func manName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

// manPage returns the help of cmd as a man page in roff format; see man(7). This file uses these
// requests and escapes:
//
//	.TH, .SH, .SS   title, section heading, subsection heading
//	.PP, .IP, .TP   plain paragraph, indented paragraph, list item with a label
//	.nh, .ad l      no hyphenation, no justification
//	.in, .ti, .br   indentation, indentation of the next line only, line break
//	\fB, \fI, \fR   bold, italic, regular
func manPage(cmd *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, ".TH \"%s\" 1 \"\" \"Rookery %s\" \"Rookery Manual\"\n.nh\n.ad l\n",
		escapeRoff(strings.ToUpper(manName(cmd))), escapeRoff(cmd.Root().Version))
	fmt.Fprintf(&b, ".SH NAME\n%s \\- %s\n.SH SYNOPSIS\n", escapeRoff(manName(cmd)), escapeRoff(cmd.Short))
	if _, arguments, _ := strings.Cut(cmd.Use, " "); arguments != "" || !cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\\fB%s\\fR%s\n.br\n", escapeRoff(cmd.CommandPath()),
			escapeRoff(strings.TrimPrefix(cmd.UseLine(), cmd.CommandPath())))
	}
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\\fB%s\\fR COMMAND\n", escapeRoff(cmd.CommandPath()))
	}
	b.WriteString(".SH DESCRIPTION\n")
	writeManText(&b, cmp.Or(cmd.Long, cmd.Short+"."))
	writeManCommands(&b, cmd)
	writeManFlags(&b, cmd)
	if cmd.Example != "" {
		b.WriteString(".SH EXAMPLES\n")
		// Let roff wrap the examples with a hanging indent, because most are wider than a page.
		for line := range strings.SplitSeq(cmd.Example, "\n") {
			fmt.Fprintf(&b, ".in +4n\n.ti -4n\n%s\n.in\n", escapeRoff(strings.TrimSpace(line)))
		}
	}
	if cmd.HasParent() {
		fmt.Fprintf(&b, ".SH SEE ALSO\n\\fB%s\\fR(1)\n", escapeRoff(manName(cmd.Parent())))
	}
	return b.String()
}

// manRow matches an indented line of a help text that has two columns.
var manRow = regexp.MustCompile(`^\s+(\S.*?)\s{2,}(\S.*)$`)

// writeManText converts a help text to roff. Paragraphs are reflowed to the width of the page.
// Indented lines remain separate lines, and indented lines with two columns become list items.
func writeManText(b *strings.Builder, text string) {
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		inParagraph := false
		for line := range strings.SplitSeq(paragraph, "\n") {
			indented := strings.TrimLeft(line, " \t") != line
			switch columns := manRow.FindStringSubmatch(line); {
			case columns != nil:
				fmt.Fprintf(b, ".TP\n\\fB%s\\fR\n%s\n", escapeRoff(columns[1]), escapeRoff(columns[2]))
			case indented:
				fmt.Fprintf(b, ".IP\n%s\n", escapeRoff(strings.TrimSpace(line)))
			case inParagraph:
				fmt.Fprintln(b, escapeRoff(line))
			default:
				fmt.Fprintf(b, ".PP\n%s\n", escapeRoff(line))
			}
			inParagraph = !indented
		}
	}
}

func writeManCommands(b *strings.Builder, cmd *cobra.Command) {
	if !cmd.HasAvailableSubCommands() {
		return
	}
	b.WriteString(".SH COMMANDS\n")
	for _, group := range append(slices.Clone(cmd.Groups()), &cobra.Group{Title: "Other commands"}) {
		if len(cmd.Groups()) > 0 {
			fmt.Fprintf(b, ".SS %s\n", escapeRoff(strings.TrimSuffix(group.Title, ":")))
		}
		for _, sub := range cmd.Commands() {
			if sub.IsAvailableCommand() && sub.GroupID == group.ID {
				fmt.Fprintf(b, ".TP\n\\fB%s\\fR(1)\n%s\n", escapeRoff(manName(sub)), escapeRoff(sub.Short))
			}
		}
	}
}

func writeManFlags(b *strings.Builder, cmd *cobra.Command) {
	heading := ".SH OPTIONS\n"
	describe := func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		b.WriteString(heading + ".TP\n")
		heading = ""
		if f.Shorthand != "" {
			fmt.Fprintf(b, "\\fB\\-%s\\fR, ", f.Shorthand)
		}
		value, usage := pflag.UnquoteUsage(f)
		switch f.DefValue {
		case "", "false", "0", "0s", "[]":
		default:
			usage += " (default " + f.DefValue + ")"
		}
		fmt.Fprintf(b, "\\fB%s\\fR \\fI%s\\fR\n%s\n", escapeRoff("--"+f.Name), escapeRoff(value), escapeRoff(usage))
	}
	cmd.NonInheritedFlags().VisitAll(describe)
	cmd.InheritedFlags().VisitAll(describe)
}

// escapeRoff escapes a line of text so that roff renders it literally, which lets readers copy
// examples from the page. A leading dot would start a request, so it is preceded by the zero-width
// \&.
func escapeRoff(text string) string {
	var b strings.Builder
	if strings.HasPrefix(text, ".") {
		b.WriteString(`\&`)
	}
	for _, r := range text {
		switch escape, special := roffEscapes[r]; {
		case special:
			b.WriteString(escape)
		case r > '~':
			fmt.Fprintf(&b, `\[u%04X]`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// roffEscapes holds replacements for the characters that roff would interpret, or turn into
// typographic hyphens, quotes and accents.
var roffEscapes = map[rune]string{
	'\\': `\e`, '-': `\-`, '\'': `\(aq`, '"': `\(dq`, '`': `\(ga`, '^': `\(ha`, '~': `\(ti`, '\n': " ", '…': `\&...`,
}
