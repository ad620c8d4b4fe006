//go:build !nomapping && !386 && !arm && !mips && !mipsle

package storage

// mappingForbidden is false because a 64-bit address space can map any database file.
const mappingForbidden = false
