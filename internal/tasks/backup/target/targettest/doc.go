// Package targettest has a backup target in memory that fails on request, and the tests that every target must pass.
//
// Start at New and Memory.SetFaults, or at Run.
package targettest
