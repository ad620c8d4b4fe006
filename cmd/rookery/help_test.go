package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/config"
)

// allCommands returns root and all of its descendants.
func allCommands(root *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{root}
	for _, cmd := range root.Commands() {
		all = append(all, allCommands(cmd)...)
	}
	return all
}

var shellWord = regexp.MustCompile(`"[^"]*"|'[^']*'|[^\s"']+`)

// parseInvocations returns the arguments of each invocation of rookery in a shell command line,
// with their quotes removed. An invocation ends at a pipe, at a redirection, or at the closing
// parenthesis of $(rookery …). A flag named --rookery does not start an invocation.
func parseInvocations(line string) (invocations [][]string) {
	for _, rest := range strings.Split(strings.ReplaceAll(line, "--rookery ", "--rookery="), "rookery ")[1:] {
		if strings.Contains(line, "$(rookery "+rest) {
			rest = rest[:strings.LastIndex(rest, ")")]
		}
		words := shellWord.FindAllString(rest, -1)
		if end := slices.IndexFunc(words, func(word string) bool { return strings.Contains("| < >>", word) }); end >= 0 {
			words = words[:end]
		}
		for i, word := range words {
			if word[0] == '"' || word[0] == '\'' {
				words[i] = word[1 : len(word)-1]
			}
		}
		invocations = append(invocations, words)
	}
	return invocations
}

// validateInvocation finds the command that args invoke, and checks its flags and arguments without
// running it.
func validateInvocation(args []string) (*cobra.Command, error) {
	cmd, rest, err := newRootCommand().Find(args) // Use a new command tree, because flags keep their values.
	switch {
	case err != nil:
		return cmd, err
	case cmd.Name() == "serve":
		_, _, err = config.Parse(expandFlagAliases(rest), nil, nil)
		return cmd, err
	case cmd.DisableFlagParsing:
		return cmd, nil
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return cmd, err
	}
	return cmd, cmd.ValidateArgs(cmd.Flags().Args())
}

// Every command has an example that invokes it, and every example has valid flags and arguments.
// This test does not run the examples; TestExamples_AllHelpExamplesSucceed in test/e2e does.
func TestExamples_AreValidInvocations(t *testing.T) {
	// commandsByLine maps each example line to the commands that it invokes. It avoids checking a
	// line twice, since groups share example lines with their subcommands.
	commandsByLine := map[string][]string{}
	for _, cmd := range allCommands(newRootCommand()) {
		hasExample := cli.IsGroup(cmd) && cmd.Example != ""
		for line := range strings.Lines(cmd.Example) {
			line = strings.TrimSpace(line)
			if _, seen := commandsByLine[line]; !seen {
				for _, args := range parseInvocations(line) {
					found, err := validateInvocation(args)
					if err != nil {
						t.Errorf("invalid example %s\n%v", line, err)
					}
					commandsByLine[line] = append(commandsByLine[line], cli.CommandPath(found))
				}
			}
			hasExample = hasExample || slices.Contains(commandsByLine[line], cli.CommandPath(cmd))
		}
		if !hasExample {
			t.Errorf("%s has no example: add one to it, or to its group", cmd.CommandPath())
		}
	}
}

func TestManPages_RenderTextLiterally(t *testing.T) {
	root := &cobra.Command{Use: "rookery", Version: "1"}
	cmd := &cobra.Command{
		Use: "get ID…", Short: "Get it", Long: ".csv is\nfine.\n\n  --a=b   a row", Example: `  rookery get 'a\b' -x`, Run: func(*cobra.Command, []string) {},
	}
	cmd.Flags().IntP("limit", "l", 7, "at most this `number`")
	root.AddCommand(cmd)
	page := manPage(cmd)
	for _, want := range []string{
		".PP\n\\&.csv is\nfine.\n.TP\n\\fB\\-\\-a=b\\fR\na row\n",
		"\\fB\\-l\\fR, \\fB\\-\\-limit\\fR \\fInumber\\fR\nat most this number (default 7)\n",
		`rookery get \(aqa\eb\(aq \-x`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("man page does not contain %q:\n%s", want, page)
		}
	}
}
