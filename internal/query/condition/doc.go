// Package condition evaluates an RQL condition or expression directly on one row.
//
// Start at New (condition.go), which binds the query parameters and rejects conditions that cannot
// be evaluated on a single document, and at Condition.Matches. value.go and number.go define how
// values compare. A Set (set.go) tests one document against many conditions.
//
// docs/reference/query-semantics.md specifies the semantics of conditions, and this package is its
// reference implementation. Scans and the filter clause use it, and all indexes are tested against
// it, so the code favors clarity over speed.
//
// The package knows nothing about indexes, and reads no storage. A Condition is
// immutable and safe for concurrent use.
package condition
