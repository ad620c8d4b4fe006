package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/spelling"
)

// usageError reports a call that makes no sense.
type usageError struct{ text string }

// Usagef returns an error for a mistake in the command line. The process exits with [ExitUsage].
func Usagef(format string, args ...any) error { return &usageError{fmt.Sprintf(format, args...)} }

// Kind implements the fault package's contract.
func (e *usageError) Kind() fault.Kind { return fault.Invalid }

func (e *usageError) Error() string { return e.text }

// IsUsageError reports whether err is a mistake in the command line rather than a failure of the
// work.
func IsUsageError(err error) bool { return fault.Of(err) == fault.Invalid }

// groupMark is the annotation of a command that only holds others.
const groupMark = "group"

// IsGroup reports whether cmd only holds subcommands. It is valid after [Finish].
func IsGroup(cmd *cobra.Command) bool { return cmd.Annotations[groupMark] != "" }

// withUsageChecks makes cmd and all below it find mistakes in a call before any work begins, and report them alike.
func withUsageChecks(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		withUsageChecks(sub)
	}
	cmd.SetFlagErrorFunc(explainFlag)
	if !cmd.Runnable() { // Cobra would answer any word with the help, and with success
		annotate(cmd, groupMark, "true")
		cmd.Args = refuseCommand
		cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
		return
	}
	count, before := cmd.Args, cmd.PreRunE
	cmd.Args = func(cmd *cobra.Command, args []string) error { return checkCall(cmd, count, args) }
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error { // RunE gets the same slice
		if err := spellOutAddress(cmd, args); err != nil || before == nil {
			return err
		}
		return before(cmd, args)
	}
}

// checkCall looks at the arguments and flags of a command that runs.
func checkCall(cmd *cobra.Command, count cobra.PositionalArgs, args []string) error {
	if count != nil {
		if err := count(cmd, args); err != nil {
			return UsageErrorWithHelp(cmd, explainCount(cmd, args, err))
		}
	}
	if err := errors.Join(cmd.ValidateRequiredFlags(), cmd.ValidateFlagGroups()); err != nil {
		return UsageErrorWithHelp(cmd, err.Error())
	}
	if f := cmd.Flags().Lookup("output"); f != nil && f.Shorthand == "o" {
		if _, err := OutputFormat(f.Value.String(), false); err != nil {
			return &usageError{err.Error()}
		}
	}
	return checkAddress(cmd, args)
}

// explainCount names the arguments that are missing, where Cobra only counts them. Others are not repeated: they may be secrets.
func explainCount(cmd *cobra.Command, args []string, err error) string {
	if IsUsageError(err) || !strings.Contains(err.Error(), "arg(s)") && !strings.HasPrefix(err.Error(), "unknown command") {
		return err.Error()
	}
	needed := strings.Fields(cmd.Use)[1:]
	if i := slices.IndexFunc(needed, func(word string) bool { return word[0] == '[' || word[0] == '-' }); i >= 0 {
		needed = needed[:i]
	}
	switch {
	case len(args) < len(needed):
		return "missing arguments: expected " + strings.Join(needed, " ") + fmt.Sprintf(", got %d", len(args))
	case cmd.HasAvailableSubCommands() && !exists(args[0]):
		return unknownCommand(cmd, args[0])
	case URLArgument(cmd) == "URL/DATABASE":
		return "too many arguments: the database is part of the URL, and a text with spaces needs quotes"
	}
	return "too many arguments"
}

// UsageErrorWithHelp returns a usage error that consists of text, the usage line of cmd and a
// pointer to its help.
func UsageErrorWithHelp(cmd *cobra.Command, text string) error {
	if IsGroup(cmd) {
		return Usagef("%s\nRun '%s --help' to see the commands.", text, cmd.CommandPath())
	}
	return Usagef("%s\nusage: %s\nRun '%s --help' for examples.", text, cmd.UseLine(), cmd.CommandPath())
}

// refuseCommand is for the words after a group: none of them was one of its commands.
func refuseCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	err := UsageErrorWithHelp(cmd, unknownCommand(cmd, args[0]))
	if !cmd.HasParent() {
		return firstWordError{err}
	}
	return err
}

// firstWordError reports that the program has no such command. It is the one mistake that ends with 1: test/released holds that code as a promise.
type firstWordError struct{ error }

// ExitCode is what the process ends with.
func (firstWordError) ExitCode() int { return ExitFailure }

func unknownCommand(cmd *cobra.Command, word string) string {
	var names []string
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, sub.Name())
			if slices.Contains(sub.SuggestFor, word) {
				return fmt.Sprintf("unknown command %q for %q: did you mean %q?", word, cmd.CommandPath(), sub.Name())
			}
		}
	}
	if LooksLikeURL(word) && cmd.HasParent() {
		return fmt.Sprintf("%q needs a command before the URL: %s", cmd.CommandPath(), strings.Join(names, ", "))
	}
	return fmt.Sprintf("unknown command %q for %q%s", word, cmd.CommandPath(), DidYouMean(word, names))
}

// DidYouMean returns a suffix for an error message that suggests the name closest to word. It
// returns "" if no name is close.
func DidYouMean(word string, names []string) string {
	if near := spelling.Nearest(word, min(len(word)/2, editsMax), names...); near != "" {
		return fmt.Sprintf(": did you mean %q?", near)
	}
	return ""
}

// editsMax is how far a name may be from a misspelled one.
const editsMax = 2

// addressFlags are how other programs are told where the server is.
var addressFlags = []string{"url", "server", "host", "port", "database", "db"}

func explainFlag(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); IsGroup(cmd) && len(words) > 0 { // the flag may be right for the command that was meant
		return refuseCommand(cmd, words)
	}
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return UsageErrorWithHelp(cmd, plainFlagError(err))
	}
	name := unknown.GetSpecifiedName()
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
	switch {
	case slices.Contains(addressFlags, name) && URLArgument(cmd) != "":
		return UsageErrorWithHelp(cmd, fmt.Sprintf("%v: the first argument says where the server is, as in %s or %[2]s/shop", err, ExampleURL))
	case slices.Contains(addressFlags, name) && cmd.Flag("url") != nil:
		return UsageErrorWithHelp(cmd, fmt.Sprintf("%v: use --url, as in --url http://127.0.0.1:9090", err))
	case unknown.GetSpecifiedShortnames() != "" && name >= "0" && name <= "9":
		return UsageErrorWithHelp(cmd, fmt.Sprintf("%v: put -- before a negative number", err))
	case len(name) < 3:
		return UsageErrorWithHelp(cmd, err.Error())
	}
	return UsageErrorWithHelp(cmd, err.Error()+DidYouMean("--"+name, names))
}

// plainFlagError says what a flag takes, where the error is that of a Go function.
func plainFlagError(err error) string {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok {
		return err.Error()
	}
	var want string
	switch kind := invalid.GetFlag().Value.Type(); {
	case kind == "bool":
		want = "true or false"
	case kind == "duration":
		want = "a duration such as 30s, 5m or 2h"
	case errors.Is(err, strconv.ErrRange):
		want = "a smaller number"
	case strings.HasPrefix(kind, "int"):
		want = "an integer"
	case strings.HasPrefix(kind, "uint"):
		want = "an integer of 0 or more"
	case strings.HasPrefix(kind, "float"):
		want = "a number"
	}
	if want == "" || IsUsageError(err) {
		return err.Error()
	}
	return fmt.Sprintf("invalid argument %q for --%s: expected %s", invalid.GetValue(), invalid.GetFlag().Name, want)
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
