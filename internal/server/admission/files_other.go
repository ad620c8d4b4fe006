//go:build !linux && !darwin

package admission

import "math"

// openFilesMax returns a large number, because sockets have no limit of their own here.
func openFilesMax() int64 { return math.MaxInt32 }

// countOpenFiles returns 0, which means unknown.
func countOpenFiles() int64 { return 0 }
