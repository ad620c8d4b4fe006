// Package blobrow defines the row format of blob chunks and the hash that identifies a blob.
//
// Start at format.go; docs/internals/format/blob.md describes the same format. The package only
// decodes the rows that it is given and does not access tables. Package salvage, which recovers
// documents from damaged files without opening their tables, can therefore reassemble contents with
// the same code as package blob.
package blobrow
