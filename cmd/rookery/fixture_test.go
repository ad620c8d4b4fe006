package main

import (
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// program is the whole program, for tests that need the commands of several packages.
var program = clitest.Program(newRootCommand)
