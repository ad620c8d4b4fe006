// Package elasticsearch is the ETL destination for Elasticsearch and OpenSearch. It uses a few HTTP
// requests that both support.
//
// In this package, a document is a document of the source database, and an entry is a document in
// an Elasticsearch index. One document can produce several entries.
//
// Start at New (destination.go). render.go gives entries deterministic IDs, so that a repeated
// batch overwrites them. bulk.go sends them, and outdated.go removes the entries that a document no
// longer produces. index.go prepares an index, check.go diagnoses it, and client.go makes the
// requests.
//
// The name of an index may be an alias of several concrete indexes. These can be dropped, created
// and rolled over at any time, so nothing about them is cached between batches.
//
// Every write has an external version, so a request that arrives late cannot undo a newer one. The
// version starts at the time of Begin, in microseconds, and increases by one with each batch. It is
// not based on the owner's term, because terms start over in another cluster, whose writes would
// then be rejected forever.
package elasticsearch
