package task

import (
	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// Commands returns the top-level commands that manage tasks and their connection strings.
func Commands() []*cobra.Command {
	return cli.AllWithCredentials(
		newBackupCommand(),
		newRestoreCommand(),
		newSubscriptionCommand(),
		newETLCommand(),
		newQueueSinkCommand(),
		newTaskCommand(),
		newReplicationCommand(),
		newConnectionStringCommand(),
	)
}
