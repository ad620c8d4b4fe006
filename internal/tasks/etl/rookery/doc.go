// Package rookery is the ETL destination for another Rookery or RavenDB database. It uses only
// routes used by RavenDB's official clients. A node, in this package, is a node of the
// destination's cluster.
//
// Start at destination.Load (load.go). A batch is one request to the route bulk_docs, whose
// commands run in one transaction. The first command writes the position document, which holds the
// transform's progress and its owner's term in the destination database (position.go). That command
// fails unless the document still has the expected change vector, so a former owner's batch has no
// effect.
//
// render.go and extensions.go build the other commands, and id_scheme.go chooses the IDs of the
// documents: a document that the script loads to a collection other than its source's is called
// derived, and gets an ID derived from the source's. cleanup.go looks up what the destination
// already has, so that the commands can delete what the source no longer has. nodes.go finds a node
// to connect to. docs/internals/adr/0097-etl-sources-and-scripts.md explains the design.
//
// While a batch with attachments is being sent, one goroutine writes the request body.
package rookery
