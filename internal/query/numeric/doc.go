// Package numeric implements the exact decimal numbers with which queries and map-reduce auto-indexes
// compute, like the SQL type of that name. Their range is that of a float64.
//
// Start at Decimal (decimal.go). A Decimal is immutable, and the package has no state.
package numeric
