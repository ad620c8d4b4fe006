package memory

import "golang.org/x/sys/unix"

// systemMemoryBytes returns the physical memory of the machine without using /proc, or 0 if that is
// unknown.
func systemMemoryBytes() int64 {
	bytes, err := unix.SysctlUint64("hw.memsize")
	if err != nil {
		return 0
	}
	return int64(bytes)
}
