//go:build nomapping || 386 || arm || mips || mipsle

package storage

// mappingForbidden is set because a 32-bit address space is too small for database files. The
// nomapping build tag lets tests get the same behavior on other platforms.
const mappingForbidden = true
