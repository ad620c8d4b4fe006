// Package queryapi serves the HTTP routes for queries, indexes and streams.
//
// Start at Routes. Each route names its handler, and the handlers are grouped into files by
// subject. Package executor plans and runs the queries; this package decodes them and encodes their
// results. A patch or delete by query runs as an operation of the server.
package queryapi
