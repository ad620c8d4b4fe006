//go:build !linux

package memory

// Decommit does nothing on this platform. On Linux, it returns the pages of b to the operating system.
func Decommit([]byte) {}
