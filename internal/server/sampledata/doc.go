// Package sampledata generates the sample documents for new users: a small trading company and its
// orders.
//
// Start at Documents (documents.go). Pictures (pictures.go) returns the attachments of some of the
// documents.
//
// The collections and document shapes match the well-known Northwind database, because
// documentation, courses and client libraries refer to them. All names, texts and numbers are
// original: a generator with a fixed seed builds them from the lists in words.go and places.go. A
// given version of this package always yields the same bytes.
//
// The package knows nothing about databases. The caller stores the documents in the order in which
// they are yielded, so that a document only refers to earlier ones. The exception is an employee,
// whose manager may come later.
package sampledata
