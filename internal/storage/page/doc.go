// Package page defines the byte layout of a page: page numbers, header fields, page kinds, and the
// checksum that covers them.
//
// Start at the table of offsets in format.go, then read Seal and Verify in checksum.go.
// docs/format/page.md has the same table, and a test keeps the two in sync.
//
// A page is a plain []byte, either mapped read-only from a file or held in one of the writer's
// buffers. The accessors read and write individual header fields in place. They do not allocate,
// and check nothing but the length of the slice. The package has no I/O, locks or state, and knows
// nothing about trees, journals or free space.
package page
