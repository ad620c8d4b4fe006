// Package dataset defines the orders and queries of the application benchmarks, and a naive model
// that checks the answers of each system under test.
//
// Start at Shapes (shape.go), the table of queries. A Shape does not depend on a query language:
// the benchmarks translate it to RQL, SQL and MongoDB's commands, so a new query is one more row.
// NewOrder (order.go) generates the data, and Model (model.go) evaluates a query by visiting every
// order.
//
// The package represents each value of a field as an integer. Field.Value converts that integer to
// the string or number in the document, and preserves its sort order.
package dataset
