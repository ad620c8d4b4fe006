// Package querytest generates random documents and queries, and computes the expected results by
// brute force.
//
// Start at Model (model.go), which holds documents by ID. DrawDocument generates a document
// (document.go), and Model.DrawQuery a query that is likely to match some of the model's documents
// (query.go). Model.Check verifies a query's results (check.go). It finds the expected documents by
// evaluating the where clause on each one with package condition, and checks their order with its
// own implementation of the sort orders of docs/reference/query-semantics.md (order.go).
//
// All values are drawn with rapid, so a failure shrinks to a few short documents and one short
// query. Only tests import this package.
package querytest
