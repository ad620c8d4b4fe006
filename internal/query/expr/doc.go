// Package expr implements the operators and scalar functions of RQL as closures over a binding.Row.
//
// Start at Expr (expr.go) and Call (functions.go). Package condition builds expressions from a syntax
// tree, and docs/reference/expressions.md specifies them. A missing, null or wrongly typed operand gives
// null.
//
// The package reads no storage. An Expr is immutable and safe for concurrent use.
package expr
