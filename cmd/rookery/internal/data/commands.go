package data

import (
	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// Commands returns the top-level commands that read and write data.
func Commands() []*cobra.Command {
	return cli.AllWithCredentials(
		newQueryCommand(),
		newShellCommand(),
		newSchemaCommand(),
		newDocumentCommand(),
		newRevisionCommand(),
		newImportCommand(),
		newExportCommand(),
		newCompareExchangeCommand(),
		newIdentityCommand(),
	)
}
