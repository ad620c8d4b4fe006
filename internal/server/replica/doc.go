// Package replica describes the replica of a database that is open on this node, as the services of
// the server see it.
//
// Start at Replica, which holds the database with its jobs and replication links, and at Source,
// through which a service finds open replicas. Package server opens and closes replicas. errors.go
// lists the reasons why a database can be unavailable on a node.
//
// The package starts no goroutines. FailureCounters has the only lock, and acquires no other lock
// while holding it.
package replica
