// Package subscriptions defines the subscriptions of a node's databases, reports their status, and
// directs each worker to the node that owns its subscription. Package tasks/subscription delivers
// the documents.
//
// Start at Service.Create (change.go) and Replica (replica.go), which connects the subscription.Hub
// of an open database with its jobs. status.go sends requests to the owner of a subscription,
// worker_port.go finds the address for TCP workers, and history.go keeps samples for charts.
//
// The package starts goroutines only for the duration of a call, one for each owner that it
// contacts. The only lock is history.mu, one per Replica.
package subscriptions
