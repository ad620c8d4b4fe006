// Package raftstore stores a Raft log, its hard state and its latest snapshot in a storage.Env.
// Beside them it stores the node's Identity, the last known start of each peer (Incarnation), and
// the peers that refuse this node's connections (Refusals).
//
// Start at Store (store.go), which implements raft.Storage, the interface through which the Raft
// library reads. Store.Save (save.go) is the main write: it makes a whole Ready durable in one
// transaction. Store.Checkpoint (snapshot.go) saves a snapshot and compacts the log.
//
// The log is a tree that maps Raft indexes to entries, without gaps. It starts after the compaction
// point, which is the last entry that was compacted away, and ends at the last index; Store also
// keeps both bounds in memory. format.go defines the stored format, which
// docs/internals/format/raft.md also describes.
//
// A Store is used by one goroutine, the Raft loop. The package starts no goroutines, has no locks,
// and does not interpret entries.
package raftstore
