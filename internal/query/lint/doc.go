// Package lint finds the parts of a valid query that probably do not mean what their author thinks.
//
// Start at Linter (linter.go). The planner passes it the conditions of a query. Some hints follow from
// the query and its parameters alone, and others from a sample of the collection (sample.go). A hint
// never changes the answer, and proposes another query where one is clearly meant.
//
// The package reads no storage. Once the query is planned, a Linter is safe for concurrent use.
package lint
