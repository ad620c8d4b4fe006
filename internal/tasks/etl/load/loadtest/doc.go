// Package loadtest is a destination in memory for tests of ETL tasks.
//
// Start at Store (store.go). It checks what a task promises to destinations, and fails in the ways that real ones do.
package loadtest
