// Package subscriptions defines the subscriptions of a node's databases, reports their status, and
// directs each worker to the node that owns its subscription. Package tasks/subscription delivers
// the documents.
//
// A worker is a client connection or webhook that receives a subscription's documents in batches. A
// subscription's position is how far it has advanced in the change feed, and a starting point is a
// position as a user specifies it, such as "now". Its optional ordering key (OrderBy) names a
// field; documents with the same value in that field are delivered in order. A hub is the
// subscription.Hub that serves the workers of one open database, and is unrelated to a replication
// hub.
//
// Start at Service.Create (change.go) and Replica (replica.go), which connects the hub of an open
// database with its jobs. status.go sends requests to the owner of a subscription, worker_port.go
// finds the address for TCP workers, and history.go selects samples for charts.
//
// The package starts goroutines only for the duration of a call, one for each owner that it
// contacts. The package has no locks.
package subscriptions
