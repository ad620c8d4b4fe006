// Package board stores build results and metrics in Rookery, and serves them as a live web page.
//
// A job is a document that holds its latest builds. A metric is a document with one time series for
// each line of its chart. [Board.Record] is the only writer; start there. [NewHandler] renders the
// page, and renders it again for each open browser when the database reports a change.
//
// The package starts no goroutines and caches nothing: all state is in the database.
package board
