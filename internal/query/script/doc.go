// Package script runs user-supplied JavaScript: patches, projections, index maps and filters. It is
// the only package that contains a JavaScript engine.
//
// Start at Engine.Compile and Engine.Run (engine.go), and then at runtime.execute (run.go), which
// shows the phases of a run, that is, of one execution of a script. In comments, "the engine" is
// QuickJS, and an engine value is a JavaScript value as QuickJS represents it. A runtime is one
// instance of QuickJS, and the type Engine is a pool of runtimes with a cache of compiled programs.
// The host (host.go) is the caller's implementation of the functions, such as load and put, through
// which a script accesses the database. docs/internals/adr/0015-script-engine.md explains the
// choice of engine, how it is contained, and the limits of that containment.
//
// Any user can send a script, so every script is treated as hostile. The limits are in limits.go.
// The engine counts steps, which are loop branches and calls, down to zero. The step and time
// limits are checked only when that counter reaches zero, so there is no cost in between; a timer
// (timer.go) zeroes the counter when the time is up. The prelude (prelude.js) is a script that each
// runtime runs once, before any other. It wraps the built-in functions that do not count steps in
// guards, which reject inputs that would take too long. It also freezes all state that one run could
// leave behind for the next. A runtime whose script was stopped is discarded. Scripts have no eval,
// modules, files, network or timers, and the caller supplies the values of Date and Math.random.
//
// Scripts access documents through lazy objects (object.go). A read converts a single value from
// the binary document. In this package, the origin of an engine value is the part of a document
// from which it was converted. The first modification materializes the object, that is, turns all
// of its fields into ordinary properties. Printing (print.go) converts values back to JSON. It
// copies unmodified parts as text, so numbers keep their original spelling. For patches, it rejects
// values that JSON cannot represent (strict.go).
//
// Programs that only assign to fields, delete them, do simple arithmetic on them or push onto arrays
// run without the engine (native_patch.go). So do most programs that change nothing (native_run.go).
//
// QuickJS is translated from C to Go, and its memory is outside the Go heap. Only runtime.go,
// allocator.go, value32.go and value64.go depend on its memory layout. A runtime serves one goroutine
// at a time. An Engine is safe for concurrent use.
package script
