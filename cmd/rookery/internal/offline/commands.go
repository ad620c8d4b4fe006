package offline

import (
	"github.com/spf13/cobra"
)

// Commands returns the top-level commands that work on the files of a stopped server.
func Commands() []*cobra.Command {
	return []*cobra.Command{
		newCheckCommand(),
		newInspectCommand(),
		newCompactCommand(),
		newSalvageCommand(),
		newKeyCommand(),
	}
}
