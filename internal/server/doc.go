// Package server implements one node: it opens the databases that the cluster has assigned to the
// node, and starts the services that work on them.
//
// Start at Open (server.go), which defines the order of startup and shutdown, and at
// Server.Database (replica_map.go). The reconcile loop (reconcile.go) compares each new cluster
// state with the databases that are open. For every database that has to change, it starts a
// localReplica (replica.go), which brings that database to its desired state: open, closed or
// deleted. A localReplica that has reached this state, or has failed to, is called settled. Each
// localReplica makes only one such change, and the next change replaces it with a new one. The
// localReplicas of one database run one after the other; different databases proceed concurrently.
//
// Callers look up databases in a replicaMap, an immutable map behind an atomic pointer, so finding
// an open database takes one atomic load and one map lookup, or two if the name has to be
// lower-cased. If a database cannot be opened, its callers get the reason as an error, and the
// other databases are not affected.
//
// The methods in commands.go propose a cluster command and wait until this node has acted on it.
// Work that needs a database to be closed, such as compaction (compact.go), gets a localReplica of
// its own (offline.go). keys.go and shared_keys.go manage the keys of encrypted databases.
//
// Every other feature is a service in its own package: clustertx, subscriptions, membership,
// backups, ongoing and monitor. services.go creates the services and gives them access to the parts
// of the server that they need. See ADR 0113.
//
// The package uses these terms:
//   - The record of a database (state.Database) is its entry in the cluster state: its settings,
//     its index and task definitions, and its topology, which lists the nodes that have a replica.
//   - The index of a cluster state is the Raft index of the last log entry that it includes.
//   - The cluster version (state.State.ClusterVersion) determines which commands and formats the
//     nodes may use. It is raised only when every node runs a build that knows the new version.
//   - The observer (package observer) runs on the leader, and decides which replicas are members of
//     their database groups.
//   - The links of a replica (replication.Set) replicate it with the other replicas and with other
//     clusters.
//   - A node is secured if it has a TLS address.
//
// On disk (layout.go), DataDir/lock excludes other servers, DataDir/System holds the Raft log and
// the cluster state, and DataDir/Databases/<name> holds a database.
//
// DESIGN.md lists the goroutines and what each of them waits for. Each open database applies a
// changed record in a goroutine of its own (configure.go), so that a database that waits for the
// disk does not delay the others. The server holds no lock across calls.
//
// All databases share the server's script engine, so its runtimes and compiled programs are bounded
// for the node as a whole.
package server
