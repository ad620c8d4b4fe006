// Package loadtest provides an in-memory destination for tests of ETL tasks.
//
// Start at Store (store.go). It checks that a task keeps the contract of load.Destination, and can
// fail in the ways that real destinations do.
package loadtest
