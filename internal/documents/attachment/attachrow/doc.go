// Package attachrow encodes and parses the attachment lists in the metadata of documents and
// revisions.
//
// Start at ParseList (list.go). The package does not access storage, so salvage, which works
// without tables, can read lists with the same code as the store.
package attachrow
