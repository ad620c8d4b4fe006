// Package clitest runs commands of the rookery program inside a test, and starts servers for them.
//
// Start at [Program] and [StartSample]. Servers stop when the test ends. The package has no
// goroutines or locks of its own.
package clitest
