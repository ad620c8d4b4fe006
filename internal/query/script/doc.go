// Package script runs user-supplied JavaScript: patches, projections, index maps and filters. It is
// the only package that contains a JavaScript engine.
//
// Start at Engine.Compile and Engine.Run (engine.go), and then at runtime.execute (run.go), which
// lists the steps of a run. docs/adr/0015-script-engine.md explains the choice of engine, how it is
// contained, and the limits of that containment.
//
// Any user can send a script, so every script is treated as hostile. The limits are in limits.go.
// The step and time limits are checked when the engine's step counter reaches zero, so there is no
// cost in between; a timer zeroes the counter when the time is up. Built-in functions that do not
// count steps are guarded by the prelude (prelude.js), which also freezes all state that one run
// could leave behind for the next. A runtime whose script was stopped is discarded. Scripts have no
// eval, modules, files, network or timers, and the caller supplies the values of Date and
// Math.random.
//
// Scripts access documents through lazy objects (object.go). A read converts a single value from
// the binary document, and the first modification materializes the object. Printing (print.go)
// copies unmodified parts as text, so numbers keep their original spelling.
//
// Programs that only assign to fields or do simple arithmetic on them run without the engine
// (fast_path.go).
//
// The engine is QuickJS, translated from C to Go, and its memory is outside the Go heap. Only
// runtime.go, value32.go and value64.go depend on its memory layout. A runtime serves one goroutine
// at a time. An Engine is safe for concurrent use.
package script
