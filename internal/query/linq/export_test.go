package linq

import (
	"maps"
	"slices"
)

// BuiltinNames returns the sorted names of all functions and methods that are not qualified by a
// class name.
func BuiltinNames() []string { return slices.Sorted(maps.Keys(mergeTables(functions, methods))) }
