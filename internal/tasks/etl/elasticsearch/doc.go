// Package elasticsearch is the ETL destination for Elasticsearch and OpenSearch. It uses a few HTTP
// requests that both support.
//
// Start at New (destination.go). render.go gives entries deterministic IDs, so that a repeated
// batch overwrites them. bulk.go sends them, and removes the entries that a document no longer
// produces. index.go prepares an index, and client.go makes the requests.
//
// Every write has an external version, so a request that arrives late cannot undo a newer one. The
// version is based on the time at which the owner began, not on its term: terms start over in
// another cluster, whose writes would then be rejected forever.
package elasticsearch
