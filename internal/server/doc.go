// Package server is one node: it opens the databases that the cluster has assigned to it, and
// starts the services that work on them.
//
// Start at Open (server.go), which has the order of start and shutdown, and at Database
// (replica_map.go). The reconcile loop (reconcile.go) compares each new cluster state with what is
// open. For every database that has to change it starts a localReplica (replica.go), which brings
// that database to its desired state: open, closed or deleted. The localReplicas of one database
// run one after the other; those of different databases run concurrently.
//
// Callers see a replicaMap, an immutable map behind an atomic pointer, so finding an open database
// takes one load and one lookup. A database that cannot be opened returns the reason to its
// callers, and does not affect the others.
//
// Changes (change.go) propose a cluster command and wait until this node has acted on it. Work that
// needs a database closed, such as compaction (compact.go), gets a localReplica of its own
// (offline.go). keys.go and shared_keys.go manage the keys of encrypted databases.
//
// Every other subject is a service in a package of its own: clustertx, subscriptions, membership,
// backups, ongoing and monitor. services.go creates them and gives them what they need of the
// server. See ADR 0113.
//
// On disk (layout.go), DataDir/lock excludes other servers, DataDir/System has the cluster's log,
// and DataDir/Databases/<name> has a database. DESIGN.md lists the goroutines and what each waits
// for. A localReplica holds its configuring mutex while it calls into its database, links and jobs;
// the server has no other lock that is held across calls.
//
// All databases share the server's script engine, so its runtimes and compiled programs are bounded
// for the node as a whole.
package server
