// Package storagetest opens storage environments for tests, and provides a workload whose state is
// known after every commit.
//
// Start at Open (open.go) for an environment that is checked and closed when the test ends, or at
// NewEnv (env.go) for an in-memory one that the test can reopen. Crash tests use Workload
// (workload.go), which commits seeded random changes and provides a digest of the expected state
// after each commit.
//
// With the build tag "encrypted", the options of these helpers enable encryption, so that the same
// tests also cover encrypted environments. Only tests import this package.
package storagetest
