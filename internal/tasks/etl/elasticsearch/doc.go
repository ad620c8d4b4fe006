// Package elasticsearch is the ETL destination for Elasticsearch and OpenSearch. It uses a few requests of the HTTP API that both have.
//
// Start at New (destination.go). render.go names the entries, so that a repeat overwrites them; bulk.go sends them, and removes those that a document no longer makes;
// index.go prepares an index; client.go makes one request.
//
// Every write has an external version, so a request that arrives late does not undo a newer one. The version is the time at which the owner began, not its term: terms start
// again in another cluster, whose task would be refused for good.
package elasticsearch
