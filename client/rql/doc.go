// Package rql builds queries for the Go client, so that no text has to be put together.
//
// Start at From (builder.go). Its methods are the clauses of RQL; Field (field.go) gives conditions, orders and columns; Query (run.go) runs the result.
//
//	q := rql.From("Orders").
//		Where(rql.Field("ShipTo.Country").Equal(country), rql.Field("Freight").Greater(100)).
//		OrderBy(rql.Field("Freight").Descending()).
//		Limit(10)
//	for order, err := range rql.Query[Order](ctx, s, q) {
//
// Every value becomes a parameter and every name is quoted, so both may come from a user. Nothing here changes after it is made: a Builder can be
// extended in several ways, and shared between goroutines. The server, not this package, says whether a query makes sense.
package rql
