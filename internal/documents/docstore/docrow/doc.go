// Package docrow defines the fields of stored documents and tombstones, and renders documents as
// JSON for clients.
//
// Start at the field layout in format.go, which docs/internals/format/document.md also describes.
// Problem (check.go) validates a row, and Document.AppendJSON (json.go) renders a document.
//
// The package only decodes the rows that it is given. It knows nothing about tables and has no
// state, so package salvage, which has no intact tables to read from, decodes documents with the
// same code as the store.
package docrow
