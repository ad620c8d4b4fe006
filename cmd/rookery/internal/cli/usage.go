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

// usageError reports a mistake in the command line.
type usageError struct{ text string }

// Usagef returns an error for a mistake in the command line. The process exits with [ExitUsage].
func Usagef(format string, args ...any) error { return &usageError{fmt.Sprintf(format, args...)} }

func (e *usageError) Kind() fault.Kind { return fault.Invalid }

func (e *usageError) Error() string { return e.text }

// IsUsageError reports whether err is a mistake in the command line rather than a failure of the
// work. Every error of kind fault.Invalid counts as one, including a value that the server rejected
// as malformed (see [RemoteError.Kind]).
func IsUsageError(err error) bool { return fault.Of(err) == fault.Invalid }

// groupAnnotation marks a command that only holds subcommands.
const groupAnnotation = "group"

// IsGroup reports whether cmd only holds subcommands. It is valid after [FinalizeCommandTree].
func IsGroup(cmd *cobra.Command) bool { return cmd.Annotations[groupAnnotation] != "" }

// installUsageChecks makes cmd and all of its descendants validate the command line before any work
// begins, and report mistakes in a uniform way.
func installUsageChecks(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		installUsageChecks(sub)
	}
	cmd.SetFlagErrorFunc(explainFlagError)
	// A command without a run function only holds subcommands. Cobra would respond to any unknown
	// word after it by printing the help and exiting with 0. Give it a run function, so that Cobra
	// validates its arguments and the unknown word is an error.
	if !cmd.Runnable() {
		annotate(cmd, groupAnnotation, "true")
		cmd.Args = rejectUnknownCommand
		cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
		return
	}
	validateArgs, preRun := cmd.Args, cmd.PreRunE
	cmd.Args = func(cmd *cobra.Command, args []string) error { return checkInvocation(cmd, validateArgs, args) }
	// normalizeURLArgument rewrites args[0] in place. Cobra passes the same slice to RunE, so the
	// command sees the normalized URL.
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if err := normalizeURLArgument(cmd, args); err != nil || preRun == nil {
			return err
		}
		return preRun(cmd, args)
	}
}

// checkInvocation validates the arguments and flags of a runnable command.
func checkInvocation(cmd *cobra.Command, validateArgs cobra.PositionalArgs, args []string) error {
	if validateArgs != nil {
		if err := validateArgs(cmd, args); err != nil {
			return UsageErrorWithHelp(cmd, explainArgCount(cmd, args, err))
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
	return checkURLArgument(cmd, args)
}

// explainArgCount returns a better message for Cobra's error about the number of arguments: it
// names the expected arguments instead of only counting them. It does not echo excess arguments,
// because they may be secrets.
//
// Cobra's errors have no types, so they are recognized by their text; any other error keeps its
// message. The required arguments are the words of the usage line up to the first optional argument
// or flag.
func explainArgCount(cmd *cobra.Command, args []string, err error) string {
	if IsUsageError(err) || !strings.Contains(err.Error(), "arg(s)") && !strings.HasPrefix(err.Error(), "unknown command") {
		return err.Error()
	}
	required := strings.Fields(cmd.Use)[1:]
	if i := slices.IndexFunc(required, func(word string) bool { return word[0] == '[' || word[0] == '-' }); i >= 0 {
		required = required[:i]
	}
	switch {
	case len(args) < len(required):
		return "missing arguments: expected " + strings.Join(required, " ") + fmt.Sprintf(", got %d", len(args))
	case cmd.HasAvailableSubCommands() && !fileExists(args[0]):
		return unknownCommandMessage(cmd, args[0])
	case URLArgument(cmd) == "URL/DATABASE":
		return "too many arguments: the database is part of the URL, and an argument with spaces needs quotes"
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

// rejectUnknownCommand validates the arguments of a group. Any argument is an error, because it did
// not match a subcommand.
func rejectUnknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	err := UsageErrorWithHelp(cmd, unknownCommandMessage(cmd, args[0]))
	if !cmd.HasParent() {
		return unknownRootCommandError{err}
	}
	return err
}

// unknownRootCommandError reports an unknown top-level command. It is the only usage error that
// exits with 1, because test/released checks that exit code as a compatibility promise.
type unknownRootCommandError struct{ error }

// ExitCode returns the exit code of the process.
func (unknownRootCommandError) ExitCode() int { return ExitFailure }

// unknownCommandMessage returns the message for a word that is not a subcommand of cmd, with a
// suggestion if there is one.
func unknownCommandMessage(cmd *cobra.Command, word string) string {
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
	if nearest := spelling.Nearest(word, min(len(word)/2, editDistanceMax), names...); nearest != "" {
		return fmt.Sprintf(": did you mean %q?", nearest)
	}
	return ""
}

// editDistanceMax is the maximum edit distance between a misspelled word and a suggested name.
const editDistanceMax = 2

// addressFlags are the flags with which other programs take the address of a server or database.
// Using one of them here produces a hint.
var addressFlags = []string{"url", "server", "host", "port", "database", "db"}

// explainFlagError turns an error from flag parsing into a usage error with a hint. An unknown
// one-digit flag, such as -5, is probably a negative number. For other unknown flags, the hint
// suggests a similar flag if the name has at least three characters.
func explainFlagError(cmd *cobra.Command, err error) error {
	// If a group is followed by an unknown word, report that word rather than the flag, which may
	// be valid for the command that the user meant.
	if words := cmd.Flags().Args(); IsGroup(cmd) && len(words) > 0 {
		return rejectUnknownCommand(cmd, words)
	}
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return UsageErrorWithHelp(cmd, flagValueMessage(err))
	}
	name := unknown.GetSpecifiedName()
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
	switch {
	case slices.Contains(addressFlags, name) && URLArgument(cmd) != "":
		return UsageErrorWithHelp(cmd,
			fmt.Sprintf("%v: the first argument says where the server is, as in %s or %[2]s/shop", err, ExampleURL))
	case slices.Contains(addressFlags, name) && cmd.Flag("url") != nil:
		return UsageErrorWithHelp(cmd, fmt.Sprintf("%v: use --url, as in --url http://127.0.0.1:9090", err))
	case unknown.GetSpecifiedShortnames() != "" && name >= "0" && name <= "9":
		return UsageErrorWithHelp(cmd, fmt.Sprintf("%v: put -- before a negative number", err))
	case len(name) < 3:
		return UsageErrorWithHelp(cmd, err.Error())
	}
	return UsageErrorWithHelp(cmd, err.Error()+DidYouMean("--"+name, names))
}

// flagValueMessage returns the message for a flag error. For an invalid value, it states what the
// flag expects instead of showing the error of a Go function such as strconv.ParseInt.
func flagValueMessage(err error) string {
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

func fileExists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
