package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// AddGroup adds commands to root, and lists them under a heading in its help.
func AddGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
		root.AddCommand(cmd)
	}
}

// WithLongHelp sets the long help of cmd to its short help followed by more.
func WithLongHelp(cmd *cobra.Command, more string) *cobra.Command {
	cmd.Long = cmd.Short + ".\n\n" + more
	return cmd
}

// shareExamples gives each command without examples those lines of its group that call it. So a group can tell one story, which tests run
// from its first line to its last.
func shareExamples(group *cobra.Command) {
	for _, cmd := range group.Commands() {
		if cmd.Example == "" {
			lines := slices.DeleteFunc(strings.Split(group.Example, "\n"), func(line string) bool {
				return !strings.Contains(line+" ", cmd.CommandPath()+" ")
			})
			cmd.Example = strings.Join(lines, "\n")
		}
		shareExamples(cmd)
	}
}

// adoptCobraCommands adds "help" and "completion" now, not when the program runs, so that they get the checks of all others.
func adoptCobraCommands(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		switch cmd.Name() {
		case "help":
			UsesNoData(cmd)
			cmd.Example = "  rookery help database create"
			cmd.Args = func(_ *cobra.Command, args []string) error {
				if found, rest, _ := root.Find(args); len(rest) > 0 && found.HasSubCommands() {
					return Usagef("%s", unknownCommand(found, rest[0]))
				}
				return nil
			}
		case "completion":
			for _, shell := range cmd.Commands() {
				UsesNoData(shell)
			}
			cmd.Example = `  rookery completion bash > rookery.bash
  rookery completion zsh > _rookery
  rookery completion fish > rookery.fish
  rookery completion powershell > rookery.ps1`
		}
	}
}

// hideGroupUsage leaves the line "rookery index [flags]" out of the help: a group runs only to refuse unknown commands.
func hideGroupUsage(root *cobra.Command) {
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), "{{if .Runnable}}", `{{if not (index .Annotations "`+groupMark+`")}}`, 1))
}
