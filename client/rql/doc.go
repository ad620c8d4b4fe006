// Package rql builds RQL queries for the Go client, as an alternative to assembling query text by
// hand.
//
// [From] returns a [Builder], whose methods correspond to the clauses of RQL. [Field] returns an
// [Expression], from which conditions, sort orders and columns are made. [Query] runs the result:
//
//	q := rql.From("Orders").
//		Where(rql.Field("ShipTo.Country").Equal(country), rql.Field("Freight").Greater(100)).
//		OrderBy(rql.Field("Freight").Descending()).
//		Limit(10)
//	for order, err := range rql.Query[Order](ctx, s, q) {
//		...
//	}
//
// Every value is sent as a parameter and every name is quoted, so both may safely come from user
// input.
//
// Builders, expressions and conditions are immutable. A Builder can be used as the base of several
// queries, and shared between goroutines.
//
// The package does not check whether a query is meaningful; the server does that when the query
// runs.
package rql
