package vfs

import (
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// AlignedBytes returns n zero bytes whose address is a multiple of AlignBytes, as writes to
// WriteThrough files require. The bytes are ordinary garbage-collected memory, which Go does not
// move.
func AlignedBytes(n int) []byte {
	raw := make([]byte, n+AlignBytes-1)
	skip := 0
	if over := misalignment(raw); over != 0 {
		skip = AlignBytes - over
	}
	return raw[skip : skip+n : skip+n]
}

// AssertAligned panics unless the address of p, its length and off are aligned as a WriteThrough
// file requires. Every implementation of File calls it before such a write, so that a mistake is
// caught in tests with memfs rather than on a real disk.
func AssertAligned(p []byte, off int64) {
	if off%AlignBytes == 0 && len(p)%AlignBytes == 0 && misalignment(p) == 0 {
		return
	}
	invariant.Assert(false, "write-through of %d bytes at offset %d from a buffer that is misaligned by %d "+
		"bytes; length, offset and address must be multiples of %d",
		len(p), off, misalignment(p), AlignBytes)
}

// misalignment returns the address of p modulo AlignBytes.
func misalignment(p []byte) int {
	return int(uintptr(unsafe.Pointer(unsafe.SliceData(p))) % AlignBytes)
}
