// Package taskconfig holds the code that backup tasks, ongoing tasks and connection strings share
// for creating and changing their definitions.
//
// Start at Ref and Result (change.go), which select a task and describe a change; the same file
// chooses names and checks assignments, which name the node that should run a task. Service reads
// an up-to-date cluster state (service.go), seals (encrypts) the secrets of definitions
// (secrets.go) and checks what a caller may use on this node (privileges.go). record.go handles the
// lists of tasks that clients send as part of a database record.
//
// The package starts no goroutines and has no locks.
package taskconfig
