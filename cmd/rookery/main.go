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
	if err := root.ExecuteContext(context.Background()); err != nil {
		fmt.Fprintln(forTerminal(os.Stderr), "rookery:", err)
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
		Use:   "rookery",
		Short: "A distributed ACID document database",
		Long: `Rookery is a distributed ACID database for JSON documents. This program is its server and its command line.

Commands that work with a running server take its URL as their first argument, followed by the database if they need one:

  http://127.0.0.1:8080        a server
  http://127.0.0.1:8080/shop   a database
  127.0.0.1:8080/shop          the same; https is used if you give credentials

You can also paste the address of a page of the Studio.

The exit code is 0 for success, 1 if the work failed, and 2 for a mistake in the command line.`,
		Example: `  rookery demo
  rookery query http://127.0.0.1:8080/Northwind "from Orders limit 3"`,
		Version:       version,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("{{.Version}}\n")
	addGroup(root, "Server", newServeCommand(), newDemoCommand())
	addGroup(root, "Data", remoteCommands(
		newQueryCommand(),
		newShellCommand(),
		newSchemaCommand(),
		newDocumentCommand(),
		newRevisionCommand(),
		newImportCommand(),
		newExportCommand(),
		newSubscribeCommand(),
		newCompareExchangeCommand(),
		newIdentityCommand(),
	)...)
	addGroup(root, "Administration", remoteCommands(
		newDatabaseCommand(), newIndexCommand(), newDefinitionsCommand(), newSettingsCommand(), newBackupCommand(), newRestoreCommand(), newSubscriptionCommand(), newETLCommand(), newQueueSinkCommand(), newTaskCommand(),
		newReplicationCommand(),
		newConnectionStringCommand(), newClusterCommand(), newMaintenanceCommand(),
	)...)
	addGroup(root, "Monitoring", remoteCommands(newHealthcheckCommand(), newLogsCommand(), newOperationCommand(), newDebugPackageCommand())...)
	addGroup(root, "Security", remoteCommands(newCertCommand(), newAPIKeyCommand(), newSecretCommand(), newAuditCommand())...)
	addGroup(root, "Files of a stopped server", newCheckCommand(), newInspectCommand(), newCompactCommand(), newSalvageCommand(), newKeyCommand())
	root.AddCommand(newVersionCommand(), newManCommand())
	adoptCobraCommands(root)
	explainOffline(root)
	withUsageChecks(root)
	hideGroupUsage(root)
	shareExamples(root)
	return withAccess(root)
}

// remoteCommands gives the flags for secured servers to commands that call the API.
func remoteCommands(commands ...*cobra.Command) []*cobra.Command {
	for _, cmd := range commands {
		withCredentials(cmd)
	}
	return commands
}
