// Package pacing decides when the batches of an index run, and how much memory they may use. An
// ItemLimit bounds one batch, a Pacer spaces out the batches of one index, and a Budget divides
// memory among the indexes of one database. See ADR 0147.
//
// The package takes no locks and starts no goroutines.
package pacing
