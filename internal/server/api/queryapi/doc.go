// Package queryapi serves the HTTP routes for queries and indexes, and for streaming query results
// and documents.
//
// Start at Routes. Each route names its handler, and the handlers are grouped into files by
// subject. Package executor plans and runs the queries; this package decodes them and encodes their
// results. A patch or delete by query runs in the background, as an operation of its database (see
// package operation).
package queryapi
