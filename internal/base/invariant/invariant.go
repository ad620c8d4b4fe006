// Package invariant checks conditions that can be false only if the program has a bug.
//
// [Assert] is for cheap checks, and is always on. Expensive checks go inside "if invariant.Enabled
// { … }", and are compiled in only with the build tag "invariants", which every test target sets.
//
// A failed assertion panics, because a process in an inconsistent state must not continue to write.
package invariant

import "fmt"

// Assert panics with "BUG: " and the formatted message when ok is false.
func Assert(ok bool, format string, args ...any) {
	if !ok {
		panic("BUG: " + fmt.Sprintf(format, args...))
	}
}
