// Package rookery is the ETL destination for another Rookery or RavenDB database. It uses only
// routes that the official clients use.
//
// Start at destination.Load (load.go). A batch is one bulk_docs request, whose first command writes
// the position document on condition that it still has the expected change vector (position.go).
// render.go and extensions.go build the commands, cleanup.go queries the destination for stale data
// that the commands must delete, and nodes.go finds a node to connect to.
// docs/adr/0097-etl-sources-and-scripts.md explains the design.
//
// While a batch with attachments is being sent, one goroutine writes the request body.
package rookery
