// Package row defines the format of a table row: a header that identifies the row and holds its
// checksum, followed by the fields.
//
// Start at the table of offsets in format.go, then read Append and Decode in row.go.
// docs/internals/format/table.md describes the same format.
//
// The package has no I/O or state, and knows nothing about pages, tables or trees. A tool that
// scans a corrupt file can therefore find rows with this package alone.
package row
