package task

import (
	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// program contains only the commands of this package.
var program = clitest.NewProgram(Commands, func() []*cobra.Command {
	return []*cobra.Command{NewSubscribeCommand()}
})
