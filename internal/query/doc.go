// Package query plans a parsed RQL query and executes it against one snapshot.
//
// Start at NewPlanWith (plan.go). It walks the syntax tree clause by clause and binds the query
// parameters. It returns a Plan, or an error that names the unsupported construct and its position.
// Plan.Run (run.go) counts the matches and prepares a Result. Result.Rows (rows.go) then reads one
// row at a time, Result.AppendRow (projection.go) applies the select clause to a row, and
// Result.IncludedDocuments (include.go) reads the documents that the rows refer to.
//
// The source of a query is what its from clause names. A match is a document or an index entry that
// satisfies the where clause; an index reports it as a hit. A row is one item of the result, except
// that package inverted calls an index entry a row. A related document is one that a row refers to.
// A declared function or time series is one that the query text defines with the keyword "declare".
//
// Execution has two stages. The first stage finds the rows. If the document store can evaluate the
// query without an index, the plan has an accessPath (access.go): all documents of the source,
// documents by ID, documents by ID prefix, or no documents. Such results are never stale, and no
// index is built for them. Every other plan has a lookup (lookup.go), which holds the index query
// and the requirements that an index must meet to serve it. The terms of where that neither can
// answer are residual, and are tested on each row (matches.go). Likewise, the query sorts (sort.go)
// or groups (grouping.go) the rows itself if no index can. A scan is a plan that does all of this
// without an index.
//
// A report adds join and unnest clauses (join_plan.go, joiner.go), expressions (expression.go) and
// computed groups (grouper.go). Result.scanMatches (parallel.go) passes its rows to the sort or the
// grouping in one pass, and steps.go measures that.
//
// The second stage is the same for every row, however it was found. The filter clause and select
// distinct (filter.go) scan all matches before the first row is returned, and record which matches
// pass. Columns (select.go) are copied as JSON text from the stored document, which is never
// decoded. The JavaScript of a select clause (select_script.go) is compiled into one program that
// runs once per row; its errors are reported at their position in the query (script_text.go). Time
// series have their own sublanguage (select_series.go).
//
// All clauses resolve their names through package binding (bind.go). A plan lists the fields that it
// refers to, so that packages schema and lint can add hints to the result (lint.go, hints.go).
//
// A subscription supplies its own rows, so a Matcher (matcher.go) has only the second stage. A
// MatchBatch (match_batch.go) builds a batch of items: the JSON that is sent for each document.
//
// The package knows nothing about HTTP or the storage format of documents. Only Plan.Run starts
// goroutines, and waits for them. A Plan holds no transaction and may be run many times, including concurrently. A
// Result belongs to the transaction in which it was created, and to one goroutine.
package query
