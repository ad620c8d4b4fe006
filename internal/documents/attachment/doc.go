// Package attachment stores the attachments of documents: a mapping from a document and a name to a
// blob. A blob holds the content of an attached file, and is identified by its hash.
//
// Start at Store.Put (write.go) and Store.Get (read.go).
//
// Package blob stores each blob once, however many attachments share it, and counts the references
// to it. An attachment is a row that holds one reference to its blob. A revision holds references
// too, but has no rows: the attachment list in its metadata (list.go) names the blobs, and never
// changes.
//
// The package identifies a document only by its lower-case ID; the caller must check that the
// document exists. Every method runs in the transaction that it is given. Any number of goroutines
// may read, but only one at a time may write. The on-disk format is described in
// docs/internals/format/attachment.md.
package attachment
