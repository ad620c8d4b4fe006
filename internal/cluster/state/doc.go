// Package state defines the replicated state of the cluster: its nodes, its databases and their
// records.
//
// Start at Apply (apply.go), a pure function that computes the next State from the current one and
// a Command (command.go). A State is immutable (state.go): each command copies the parts that it
// changes, and shares the rest. A method whose name starts with "with" returns such a copy.
// codec.go encodes a State for Raft snapshots, in the format that docs/internals/format/raft.md
// describes.
//
// A database record is the JSON object that clients read and write. This package interprets a few
// of its properties, such as Disabled and Topology. All others are opaque: it stores them, and
// returns them as they were put.
//
// In a command, the field Name is the name of the database. A command that also has a DatabaseID
// does not apply to a database that was recreated under the same name.
//
// # Terms
//
//   - The log is the Raft log, and an index is the position of an entry in it, except where a
//     database's query indexes are the subject (indexes.go). An etag in this package is the index
//     of the entry that last changed something; it is unrelated to the etags of documents.
//   - The cluster version (version.go) determines which commands may appear in the log. It is
//     raised only once every node runs a build that knows the new commands.
//   - The observer (package observer) runs on the leader. It marks a node as away while the node
//     does not respond, and changes database groups when replicas fail or catch up.
//   - A node is draining while an operator has taken it out of service.
//   - The words member and promotable have two uses. In a database group (Topology) they describe a
//     replica. As a node's Role they describe its place in Raft: a voter, and a learner that will
//     become one.
//   - A node is available for work on a database if it is a member of the database's group, and is
//     neither away nor draining.
//   - A subscription, a backup schedule and an ongoing task each have a definition, and a Task
//     (task.go) that records where it runs and how far it has come.
//   - A server-wide definition applies to all databases of the cluster.
//   - Sealed data is encrypted. This package stores it, and cannot read it.
//   - The official clients are RavenDB's client libraries, with which the server is compatible.
//
// The package does no I/O, starts no goroutines and has no locks. It does not deal with the storage
// or replication of the log, with connections, or with encryption keys. Per-database data that can
// grow large is not in the State; package values stores it.
package state
