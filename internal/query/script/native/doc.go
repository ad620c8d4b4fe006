// Package native compiles a common subset of JavaScript to Go closures that read documents in place.
//
// Start at CompileBody (compile.go) and Machine.Try (machine.go). The subset has variables, conditions, loops,
// functions that are called by name or passed to array methods, literals, operators, and the methods in
// builtins.go. It has no recursion and no function values, so each variable has one fixed slot.
//
// A program has no effects outside its Machine; a patch only records its changes (edit.go).
//
// Whenever it meets a case in which JavaScript throws, or has a rule
// that this package lacks, the run is abandoned, and the caller repeats it in the script engine. The package
// therefore reports no errors, and must be given only source that the engine has accepted. The engine is also the
// oracle of its tests, which are in package script. See ADR 0188.
//
// A Program is immutable. A Machine belongs to one goroutine.
package native
