// Package jsmap runs index definitions that are written in JavaScript.
//
// Start at Compile (map.go) and CompileReduce (reduce.go). An index must know the source and the
// fields of a map before anything runs, so they are extracted from its text (calls.go). The text is
// then rewritten to accept the lenient syntax that existing definitions rely on (rewrite.go).
// Together with its additional sources and the functions that only definitions have (library.js),
// it becomes one program of package script (program.go), which reads documents in place. The
// program's return value is converted to index entries (map.go, annotations.go).
//
// Most definitions only select fields, and run on a native fast path without the script engine
// (native.go, native_reduce.go). A document for which the fast path does not apply still goes to
// the engine.
//
// An index must produce the same entries for a document at any time. The current time is therefore
// always the Unix epoch, and Math.random is deterministic.
package jsmap
