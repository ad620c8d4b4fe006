package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
)

// Exit codes: scripts may tell a bad call (2) from a failure (1).
const (
	exitFailure = 1
	exitUsage   = 2
)

func main() {
	makeRoomForWrites()
	root := newRootCommand()
	root.SetArgs(withServe(os.Args[1:]))
	if cmd, err := root.ExecuteContextC(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "rookery:", err)
		if !cmd.DisableFlagParsing && cmd.ValidateArgs(cmd.Flags().Args()) != nil {
			fmt.Fprintln(os.Stderr, "usage:", cmd.UseLine())
		}
		os.Exit(exitCode(err))
	}
}

// exitCode is what the process ends with. An error that knows a code of its own has ExitCode.
func exitCode(err error) int {
	var own interface {
		error
		ExitCode() int
	}
	switch {
	case errors.As(err, &own):
		return own.ExitCode()
	case isUsage(err):
		return exitUsage
	}
	return exitFailure
}

// withServe lets settings without a command mean "serve": client test drivers start the binary with settings alone.
func withServe(args []string) []string {
	if len(args) == 0 || !strings.HasPrefix(args[0], "-") {
		return args
	}
	switch args[0] {
	case "-h", "--help", "-v", "--version":
		return args
	}
	return append([]string{"serve"}, args...)
}

func newRootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:           "rookery",
		Short:         "A distributed ACID document database",
		Version:       version,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("{{.Version}}\n")
	root.AddCommand(newServeCommand(), newDemoCommand(), newVersionCommand(), newManCommand())
	root.AddCommand(newCheckCommand(), newInspectCommand(), newCompactCommand(), newSalvageCommand(), newKeyCommand())
	for _, cmd := range []*cobra.Command{
		newClusterCommand(),
		newMaintenanceCommand(),
		newCertCommand(),
		newAPIKeyCommand(),
		newSecretCommand(),
		newAuditCommand(),
		newQueryCommand(),
		newShellCommand(),
		newSchemaCommand(),
		newIndexCommand(),
		newTaskCommand(),
		newSubscribeCommand(),
		newSubscriptionCommand(),
		newBackupCommand(),
		newRestoreCommand(),
		newExportCommand(),
		newImportCommand(),
		newHealthcheckCommand(),
	} {
		root.AddCommand(withCredentials(cmd))
	}
	return withAccess(root)
}
