// Package constraint declares the unique constraints of strict databases, and keeps the unique
// indexes of each replica up to date. The committer checks the writes (see package database), and
// docs/internals/adr/0156 explains the design.
//
// Start at Replica.Declare. A Replica starts one goroutine when it first has a unique index. That
// goroutine updates and deletes indexes, reports duplicates in active constraints, and completes
// declarations whose request has ended.
package constraint
