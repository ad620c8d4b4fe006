// Package storagetest opens storage environments for tests, and provides a workload whose state is
// known after every commit.
//
// Start at Open (open.go) for an in-memory environment that is checked when the test ends, or at
// NewEnv (env.go) for one that the test can reopen. Crash tests use Workload (workload.go), which
// commits seeded random changes and provides a digest of the expected state after each commit. Only
// tests import this package.
package storagetest
