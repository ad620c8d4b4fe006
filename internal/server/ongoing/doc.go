// Package ongoing defines and runs ongoing tasks: ETL, queue sinks and replication with other
// clusters. It also manages the connection strings that they use.
//
// Start at hooksForKind (kinds.go), which returns the hooks of each kind of task, and at
// Service.Put (change.go). Replica (replica.go) connects the tasks of an open database with its
// jobs. etl.go, queue_sinks.go and the files external_*.go implement the kinds. Service.Admit
// (external_admit.go) accepts connections from other clusters.
//
// Tasks run in the goroutines of their jobs. A replication session adds one goroutine that checks
// its credentials, and an outgoing session adds another that runs the exchange. The only lock is
// externalSessions.mu, one per Replica.
package ongoing
