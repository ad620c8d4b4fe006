package cli

import (
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// AddGroup adds commands to root, and lists them under the given title in its help. Cobra calls
// such a section of the help a group. Elsewhere in this package, a group is a command that only
// holds subcommands (see [IsGroup]).
func AddGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
		root.AddCommand(cmd)
	}
}

// WithLongHelp sets the long help of cmd to its short help followed by details.
func WithLongHelp(cmd *cobra.Command, details string) *cobra.Command {
	cmd.Long = cmd.Short + ".\n\n" + details
	return cmd
}

// inheritExamples fills in missing examples: a command gets the lines that invoke it in its group's
// example. This lets a group have one continuous example, which tests run from the first line to
// the last.
func inheritExamples(group *cobra.Command) {
	for _, cmd := range group.Commands() {
		if cmd.Example == "" {
			lines := slices.DeleteFunc(strings.Split(group.Example, "\n"), func(line string) bool {
				return !strings.Contains(line+" ", cmd.CommandPath()+" ")
			})
			cmd.Example = strings.Join(lines, "\n")
		}
		inheritExamples(cmd)
	}
}

// addBuiltinCommands adds Cobra's commands "help" and "completion". Cobra would add them only at
// execution, too late for the checks that all other commands get.
func addBuiltinCommands(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		switch cmd.Name() {
		case "help":
			UsesNoData(cmd)
			cmd.Example = "  rookery help database create"
			cmd.Args = func(_ *cobra.Command, args []string) error {
				if found, rest, _ := root.Find(args); len(rest) > 0 && found.HasSubCommands() {
					return Usagef("%s", unknownCommandMessage(found, rest[0]))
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

// hideGroupUsage removes usage lines such as "rookery index [flags]" from the help of groups. A
// group is runnable only so that it can reject unknown commands.
func hideGroupUsage(root *cobra.Command) {
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), "{{if .Runnable}}",
		`{{if not (index .Annotations "`+groupAnnotation+`")}}`, 1))
}

// shortenFlagUsages removes "[=true|false]" and "(default [])" from the lists of flags.
func shortenFlagUsages(root *cobra.Command) {
	registerFlagUsages()
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", " | flagUsages"))
}

// registerFlagUsages runs once, because Cobra keeps its template functions in a global map without a
// lock, and tests build several command trees at once.
var registerFlagUsages = sync.OnceFunc(func() { cobra.AddTemplateFunc("flagUsages", formatFlagUsages) })

func formatFlagUsages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.VisitAll(func(f *pflag.Flag) {
		copied := *f
		if f.Value.Type() == "bool" {
			copied.Value = switchValue{f.Value}
		} else if f.Value.Type() == "stringToString" && f.DefValue == "[]" {
			copied.DefValue = ""
		}
		shown.AddFlag(&copied)
	})
	shown.SortFlags = flags.SortFlags
	return shown.FlagUsages()
}

// A switchValue has the type for which pflag shows only the name of a flag.
type switchValue struct{ pflag.Value }

func (switchValue) Type() string { return "boolfunc" }
