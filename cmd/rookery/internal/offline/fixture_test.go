package offline

import (
	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// program contains only the commands of this package.
var program = clitest.Program(func() *cobra.Command {
	root := clitest.NewProgram(Commands)()
	AddHints(root)
	return root
})
