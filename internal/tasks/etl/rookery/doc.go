// Package rookery is the ETL destination for another Rookery database, or one of RavenDB. It uses only routes that official clients use.
//
// Start at destination.Load (load.go): a batch is one request to bulk_docs, whose first command puts the position at its expected change vector (position.go). render.go and parts.go
// write the commands, look.go asks what the destination has that they must clear away, and nodes.go finds a node. docs/adr/0097-etl-sources-and-scripts.md has the reasons.
//
// Goroutines: one that writes the request, while a batch with attachments is sent.
package rookery
