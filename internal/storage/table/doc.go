// Package table stores rows according to a schema, with one primary key and any number of secondary
// indexes. All operations run within the caller's transaction. An index in this package is part of
// a table and changes with its rows; it is unrelated to the indexes that queries use.
//
// Start at Table.Put (table.go) and Table.Get (read.go). Package row describes the row format.
//
// Rows are stored in sections (package section). Every index, including the primary one, is a tree
// with one entry per row, which maps the row's key to its row ID. Each row starts with a header
// that identifies it and holds its checksum, so a tool that scans pages sequentially can find rows
// without any tree. The package does not interpret fields: a key is the concatenation of field
// bytes, in the order that the schema specifies. Package sortkey encodes values as bytes that sort
// correctly.
//
// Any number of goroutines may call the read methods, each with its own transaction. The write
// methods share the table's scratch memory, so only one goroutine may call them at a time; an
// environment's single writer guarantees that. The package takes no locks.
package table
