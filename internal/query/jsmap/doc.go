// Package jsmap runs index definitions that are written in JavaScript.
//
// Start at Compile (map.go) and CompileReduce (reduce.go). A map reads items: the documents,
// counters or time series of a collection (entry.Source). In a map-reduce index, the results of the
// maps are called rows, and a reduce combines the rows that have the same key. Before anything
// runs, an index must know which items a map reads and which fields it returns, so both are
// extracted from the map's text (static_analysis.go). The text is then rewritten to accept the
// lenient syntax that definitions written for RavenDB rely on (rewrite.go).
//
// The text becomes one program of package script (program.go), together with the index-specific
// functions (library.js) and with the definition's additional sources, which are named scripts with
// helper functions. A script.Engine, "the engine" for short, runs the program, which reads
// documents without copying them. Its return value is converted to index entries (map.go,
// annotations.go).
//
// Most definitions are also compiled by package native, and run on a fast path without the engine
// (native.go, native_reduce.go). A document for which the fast path does not apply still goes to
// the engine.
//
// An index must produce the same entries for a document at any time. The current time is therefore
// always the Unix epoch, and Math.random is deterministic.
package jsmap
