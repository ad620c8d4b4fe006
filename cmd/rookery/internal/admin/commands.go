package admin

import (
	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// Commands returns the top-level commands that manage databases, indexes and the cluster.
func Commands() []*cobra.Command {
	return cli.AllWithCredentials(
		newDatabaseCommand(),
		newIndexCommand(),
		newUniqueCommand(),
		newValidationCommand(),
		newDefinitionsCommand(),
		newSettingsCommand(),
		newClusterCommand(),
		newNodeCommand(),
	)
}

// MonitoringCommands returns the top-level commands that observe a running server.
func MonitoringCommands() []*cobra.Command {
	return cli.AllWithCredentials(
		newHealthcheckCommand(),
		newAlertCommand(),
		newLogsCommand(),
		newMetricsCommand(),
		newOperationCommand(),
		newDebugPackageCommand(),
		newDoctorCommand(),
	)
}

// SecurityCommands returns the top-level commands for credentials, secrets and the audit log.
func SecurityCommands() []*cobra.Command {
	return cli.AllWithCredentials(
		newCertCommand(),
		newAPIKeyCommand(),
		newSSOCommand(),
		newLoginCommand(),
		newLogoutCommand(),
		newSecretCommand(),
		newAuditCommand(),
	)
}
