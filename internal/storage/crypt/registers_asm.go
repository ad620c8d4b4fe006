//go:build (amd64 || arm64) && !purego

package crypt

// wipeRegisters zeroes the vector registers. Ciphers and hashes leave keys in them, and the runtime
// copies them to the heap whenever it preempts the thread's current goroutine with a signal.
func wipeRegisters()
