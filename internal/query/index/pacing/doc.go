// Package pacing decides when the batches of an index run, and how much memory they may use. An
// ItemLimit bounds one batch, a Pacer spaces out the batches of one index, and a Budget divides
// memory among the indexes of one database. A Meter reserves the memory of a batch from the node's
// budget. See ADRs 0147 and 0170.
//
// The package starts no goroutines. Its only lock is Meter.mu.
package pacing
