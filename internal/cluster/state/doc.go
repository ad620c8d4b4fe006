// Package state defines the replicated state of the cluster: its nodes, its databases and their
// records.
//
// Start at Apply (apply.go), a pure function that computes the next State from the current one and
// a Command (command.go). A State is immutable (state.go): each command copies the parts that it
// changes, and shares the rest. codec.go encodes a State for snapshots, in the format that
// docs/format/raft.md describes.
//
// A database record is the JSON object that clients read and write. This package interprets a few
// of its properties, such as Disabled and Topology. All others are opaque: it stores them, and
// returns them as they were put.
//
// The package does no I/O, starts no goroutines and has no locks. It knows nothing about the Raft
// log, connections or encryption keys. Per-database data that can grow large is not in the State;
// package values stores it.
package state
