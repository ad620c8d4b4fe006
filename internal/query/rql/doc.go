// Package rql parses and prints RQL, the query language.
//
// Start at Parse (parser.go). It parses the declarations, the from clause, and then the other
// clauses in any order, each at most once (query.go). Most clauses have a file of the same name;
// limit and offset are in paging.go. Conditions are in where.go and bool_function.go, operands in
// expression.go, value.go and call.go, and the language inside timeseries(…) in timeseries.go. The types of the
// syntax tree are in the files tree*.go. Query.String (print.go) prints canonical RQL, which parses
// to an equal tree except for positions. Query.AppendShape (print_shape.go) omits the values.
//
// ParseSubscription (subscription.go) uses the same parser with fewer clauses. In a subscription's
// where clause, any condition that is not RQL is taken as JavaScript (subscription_where.go).
//
// The parser is hand-written recursive descent over a lexer that produces one token at a time.
// Errors are sticky: after the first one the parser sees only the end of the text, so all loops
// terminate and the first error is the one reported.
//
// The package knows only the grammar, and nothing about collections, indexes, documents or
// parameter values. JavaScript in a query (declare function, select { … }, update { … }) is kept as
// text. The parser checks that its brackets are balanced, but does not validate or run it.
//
// The syntax tree is plain data without parent pointers. It shares memory with the query text and
// is immutable after Parse.
package rql
