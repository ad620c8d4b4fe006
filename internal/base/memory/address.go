package memory

import (
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// AddressSpace describes how much of the process's virtual address space is in use. Both fields are
// 0 if that is unknown.
type AddressSpace struct{ UsedBytes, LimitBytes int64 }

// ReadAddressSpace returns the address space usage of this process. It reads the number of pages in
// use from the first field of statm (see proc(5)). root is the root of the file system, as for
// [Detect].
func ReadAddressSpace(root fs.FS) AddressSpace {
	fields := strings.Fields(readFile(root, "proc/self/statm"))
	if len(fields) == 0 {
		return AddressSpace{}
	}
	pages, err := strconv.ParseInt(fields[0], 10, 64)
	if err != nil {
		return AddressSpace{}
	}
	return AddressSpace{UsedBytes: pages * int64(os.Getpagesize()), LimitBytes: addressLimit(root, strconv.IntSize)}
}

// addressLimit returns the size of the address space: 3 GiB for a 32-bit process (some kernels
// allow slightly more, none less), and 128 TiB for a 64-bit process. A lower limit set with ulimit
// -v takes precedence.
func addressLimit(root fs.FS, wordBits int) int64 {
	limit := int64(128 << 40)
	if wordBits == 32 {
		limit = 3 << 30
	}
	for line := range strings.Lines(readFile(root, "proc/self/limits")) {
		if rest, ok := strings.CutPrefix(line, "Max address space"); ok {
			fields := strings.Fields(rest)
			if len(fields) == 0 {
				break
			}
			if bytes, err := strconv.ParseInt(fields[0], 10, 64); err == nil && bytes > 0 {
				limit = min(limit, bytes)
			}
		}
	}
	return limit
}

// An AddressMonitor decides when to warn that the address space is nearly exhausted, because the
// process dies when a mapping or a thread no longer fits. It does no I/O: the caller passes
// readings to Step.
type AddressMonitor struct{ warned bool }

// IsWarningActive reports whether the warning was active after the last reading.
func (m *AddressMonitor) IsWarningActive() bool { return m.warned }

// Step processes a reading, and reports whether it starts a new warning. A warning starts at 75%
// usage, and stays active until usage falls below 65%. A reading with an unknown limit is ignored.
// (The divisor of the percentage is increased by one, so that it is never zero.)
func (m *AddressMonitor) Step(a AddressSpace) bool {
	if a.LimitBytes <= 0 {
		return false
	}
	usedPercent := a.UsedBytes / (a.LimitBytes/100 + 1)
	if m.warned {
		m.warned = usedPercent >= addressClearPercent
		return false
	}
	m.warned = usedPercent >= addressWarnPercent
	return m.warned
}
