//go:build !linux && !darwin

package admission

import "math"

// openFilesMax returns a large number, because sockets have no limit of their own here.
func openFilesMax() int64 { return math.MaxInt32 }
