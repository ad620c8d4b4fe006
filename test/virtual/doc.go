// Package virtual runs complete nodes inside a test, with their disks and their network in memory.
// In a testing/synctest bubble, they run in virtual time. Package nodes starts real processes.
//
// Start at [Start].
package virtual
