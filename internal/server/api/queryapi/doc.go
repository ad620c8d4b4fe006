// Package queryapi serves the HTTP routes for queries, indexes and streams.
//
// Start at Routes. Each row names its handler, which is in the file of its subject. Package
// executor plans and runs the queries; this package decodes them and encodes their results. A patch
// or delete by query runs as an operation of the server.
package queryapi
