// Package writeset encodes the effects of writes to a strict database, and applies them to another
// replica. Start at Builder.Add and Apply.
//
// A write set consists of the items that replication would send for those writes (bundle.Item), and
// of the attachment contents that the items need. docs/internals/format/cluster-values.md describes
// the encoding.
//
// The package starts no goroutines and has no locks.
package writeset
