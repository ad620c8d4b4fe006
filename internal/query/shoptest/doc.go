// Package shoptest generates the documents of a shop and random queries over them, and computes the
// expected results in the slow, obvious way.
//
// Start at Shop (shop.go), which holds orders and companies as decoded JSON; drawOrder describes
// their fields. Shop.DrawQuery draws a query together with its expected results. There are queries
// for documents and projections (document_queries.go), groups (groups.go), facets (facets.go), spatial
// queries (spatial.go), and queries on a randomly drawn static index (definition.go). They share
// the code for conditions, orderings and paging (clauses.go). Query.Check compares a database's
// results with the expected ones (want.go).
//
// DrawReport (reports.go) instead returns a query in both RQL and SQL, for a comparison with PostgreSQL.
//
// The same few lines generate both the text of a query and its results, from the same drawn parts.
// The package has no parser, planner or index, and imports nothing else from this module, so it is
// an independent oracle. Values and their comparison are specified in
// docs/reference/query-semantics.md and reimplemented in value.go. Only tests import this package.
package shoptest
