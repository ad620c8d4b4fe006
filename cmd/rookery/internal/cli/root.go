package cli

import (
	"strings"

	"github.com/spf13/cobra"
)

// FinalizeCommandTree prepares a complete command tree for execution. It adds the commands "help"
// and "completion", installs the usage checks, and completes each help text with examples and the
// required permission. Call it once, after all commands are added.
func FinalizeCommandTree(root *cobra.Command) {
	root.SilenceUsage = true
	root.SilenceErrors = true
	addBuiltinCommands(root)
	installUsageChecks(root)
	hideGroupUsage(root)
	shortenFlagUsages(root)
	inheritExamples(root)
	addPermissionHelp(root)
}

// AllWithCredentials applies [WithCredentials] to each of commands, and returns them.
func AllWithCredentials(commands ...*cobra.Command) []*cobra.Command {
	for _, cmd := range commands {
		WithCredentials(cmd)
	}
	return commands
}

// CommandPath returns the words that invoke cmd, without the program name.
func CommandPath(cmd *cobra.Command) string {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	return path
}
