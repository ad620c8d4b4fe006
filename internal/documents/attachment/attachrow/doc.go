// Package attachrow encodes and parses the attachment lists in the metadata of documents and
// revisions.
//
// Start at ParseList (list.go). The package does not access storage. Package salvage, which
// recovers documents from damaged files without opening their tables, can therefore read lists with
// the same code as package attachment.
package attachrow
