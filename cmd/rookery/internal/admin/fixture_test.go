package admin

import "github.com/rookerydb/rookery/cmd/rookery/internal/clitest"

// program contains only the commands of this package.
var program = clitest.NewProgram(Commands, MonitoringCommands, SecurityCommands)
