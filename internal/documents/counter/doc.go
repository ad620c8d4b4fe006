// Package counter stores the counters of documents: integers that several replicas can change
// concurrently, and that merge without conflicts.
//
// Start at Store.Do (store.go) for writes and Store.Get (read.go) for reads. Package countrow alone
// defines the representation of a counter and how two versions merge. The design is explained in
// docs/internals/adr/0022-counters.md.
//
// A counter has one part for each replica that has added to it. A delete does not remove the parts,
// but marks the additions that it has seen, so that it can be merged with concurrent additions. A
// counter is live, and exists for clients, while it has an addition that no delete has seen.
//
// Counters are stored in groups. A group is one row with a contiguous range of one document's
// counter names (countrow/group.go, docs/internals/format/counter.md). It is unrelated to a
// database group.
//
// The package identifies a document only by its lower-case ID, and does not know whether it exists.
// The caller supplies etags and change vectors. Every method runs in the transaction that it is
// given. Any number of goroutines may read, but only one at a time may write.
package counter
