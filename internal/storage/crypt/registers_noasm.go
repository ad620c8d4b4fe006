//go:build (!amd64 && !arm64) || purego

package crypt

// wipeRegisters does nothing in a build without this package's assembly.
func wipeRegisters() {}
