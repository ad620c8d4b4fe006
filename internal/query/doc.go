// Package query plans a parsed query and runs it on one snapshot.
//
// Start at NewPlan (plan.go): it reads the tree clause by clause, puts in the values of the parameters, and ends in a Plan or
// in an error that names what cannot be done and where it stands. Plan.Run (run.go) counts and prepares; Result.Rows (rows.go)
// then reads one row at a time, Result.AppendRow (projection.go) makes of it what select asks for, and Result.Includes (include.go)
// reads what the rows refer to.
//
// The first half decides which rows there are. A plan has an access (access.go) where the document store answers by itself: all documents of a
// source, documents by id, documents by a prefix of their ids, or none; never stale, and nothing is built for it. All others have a lookup
// (lookup.go): what an index is asked, and what it must have to answer.
//
// The second half is the same for every row, whoever found it. filter and distinct (filter.go) need to look at all matches before the first one is
// returned, and note which of them stay. Columns (select.go) are copied as text out of the stored document, which is never taken apart. JavaScript
// (select_script.go) becomes one program for the whole query, which is run for each row; errors are told at their place in the query
// (script_text.go). Time series have a language of their own (select_series.go).
//
// A plan lists the fields that it names (mentions.go), so that package schema can tell which of them no document has.
//
// A subscription brings its rows itself, so a Matcher (matcher.go) has the second half only. Matches (matches.go) makes the items of one batch.
//
// It knows nothing of HTTP and of how documents are stored. Plans hold no transaction and may be run many times, also at once; a
// Result belongs to the transaction it was made in and to one goroutine.
package query
