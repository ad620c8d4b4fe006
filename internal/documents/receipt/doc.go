// Package receipt remembers the last write of each writer, so that a write that is sent again is not applied again.
//
// Start at Store.Get and Store.Put. The row is described in docs/format/receipt.md, the reasons in ADR 0060.
//
// Every method works in the transaction it is given. Etags and times are arguments.
package receipt
