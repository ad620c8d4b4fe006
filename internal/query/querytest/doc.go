// Package querytest generates random documents and queries, and computes the expected results by
// brute force.
//
// Start at Model (model.go), which holds documents by ID. DrawDocument generates a document
// (document.go), and Model.DrawQuery a query that is likely to match some of the model's documents
// (query.go). Model.Check compares a query's results with package condition and with the sort
// orders of docs/querying.md (check.go).
//
// All values are drawn with rapid, so a failure shrinks to a few short documents and one short
// query. Only tests import this package.
package querytest
