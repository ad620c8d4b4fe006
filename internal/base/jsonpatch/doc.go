// Package jsonpatch applies JSON Patch operations (RFC 6902) to documents.
//
// Start at [Parse], and then [Operation.Apply]. Paths are JSON Pointers (RFC 6901).
//
// The package edits the text of a jsondoc.Doc directly, so numbers keep their digits and properties
// keep their order. Libraries that decode into Go values preserve neither.
//
// The package has no state or goroutines.
package jsonpatch
