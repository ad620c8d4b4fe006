// Package ongoing defines and runs ongoing tasks: ETL, queue sinks and replication with other
// clusters. It also manages the connection strings that they use.
//
// Start at hooksForKind (kinds.go), which returns the hooks of each kind of task, and at
// Service.Put (change.go). Replica (replica.go) connects the tasks of an open database with its
// jobs. etl.go, queue_sinks.go and the files external_*.go implement the kinds. Service.Admit
// (external_admit.go) accepts connections from other clusters.
//
// A task's position is its saved progress in the cluster state, from which it resumes. Its mentor
// is the node that should preferably own it, and is unrelated to the mentor of a replica. Its etag
// is the Raft log index of the last change to its definition.
//
// An ETL task has one or more transforms, which are scripts with a position each. A queue sink
// consumes messages from a broker. Three kinds replicate with other clusters: an external
// replication connects to another cluster and only sends, a hub accepts connections, and a sink
// (unrelated to a queue sink) connects to a hub. The word external by itself covers all three.
// Package replication calls such a task a link, and one connection with another cluster a session.
// The mode of a hub or sink is the set of directions in which it replicates. A hub or sink may be
// limited to paths, which are document IDs and ID prefixes.
//
// The cluster state holds secrets in sealed (encrypted) form. Clients never read secrets
// back. They see a mask (redact.Mask) in place of each, and send the mask to keep the stored
// secret. An operator is a user who may administer the server, as opposed to the administrator of
// one database.
//
// Tasks run in the goroutines of their jobs. A replication session adds one goroutine that checks
// its credentials, and an outgoing session adds another that runs the exchange. The only lock is
// externalSessions.mu, one per Replica.
package ongoing
