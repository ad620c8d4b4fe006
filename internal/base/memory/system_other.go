//go:build !darwin

package memory

// systemMemoryBytes returns 0, because this platform has no supported way to find the physical
// memory without /proc.
func systemMemoryBytes() int64 { return 0 }
