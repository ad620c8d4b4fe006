// Package shape keeps statistics of the queries on one database, a log of the slow ones, and advice
// on making them cheaper.
//
// A Shape is a query without its values; see rql.Query.AppendShape. Start at Table (table.go): the
// executor calls Find before a query runs, and Record afterwards. Table.List returns the statistics
// (stats.go) with marks (mark.go) and advice (advice.go), and Table.SlowQueries the log (slow.go).
//
// The package retains no query text, parameter or error message, because each can contain values.
// It keeps only the fault.Kind of an error, and the kind of a hint. A query that cannot be planned
// has no shape, since a value without quotes would appear in it as a field name.
//
// The package starts no goroutines. A Table has one mutex.
package shape
