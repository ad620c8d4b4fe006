// Package transform converts a row of the change feed into the change that an ETL task sends,
// either by running a script or by passing the document through.
//
// The input is a feed row (feed.Row): a version of a document, its deletion, or a change to its
// counters or time series. Each call of loadTo in the script produces an output row (load.Row) for
// a target, which is a table, a collection, a topic or the like at the destination. A script may
// also declare behavior functions, which decide whether deletes, counters and time series are sent
// (behavior.go). A host function is a Go function that a script can call, such as load(). Some
// functions, such as loadAttachment(), return a marker: a placeholder object that is replaced by
// the real value when it occurs in an output row (markers.go).
//
// Start at Compile (compile.go) and Transformer.Apply (apply.go). scan.go finds the names that a
// script uses, and check.go rejects scripts that cannot work. wrap.go wraps the script in the
// functions of functions.js, which call back into host.go and emit.go. fast_path.go runs the
// simplest scripts without the JavaScript engine. docs/reference/etl.md is the reference for users,
// and docs/internals/adr/0097-etl-sources-and-scripts.md explains the design.
//
// The package does not deal with batches or connections. A Transformer is safe for concurrent use.
package transform
