// Package receipt records the last write of each client, so that a retried write is not applied
// twice. In this package, a writer is such a client, identified by the name that it sends with its
// writes (see ID).
//
// Start at Store.Get and Store.Put. The row format is described in
// docs/internals/format/receipt.md, and the rationale in ADR 0060.
//
// Every method runs in the transaction that it is given, and takes etags and times as arguments.
// The package starts no goroutines and takes no locks.
package receipt
