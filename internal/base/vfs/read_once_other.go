//go:build !linux

package vfs

import "os"

// stopReadAhead does nothing, because the mode ReadOnce has an effect only on Linux.
func stopReadAhead(*os.File) {}

// readOnce is an ordinary read on this platform.
func readOnce(f *os.File, p []byte, off int64) (int, error) { return f.ReadAt(p, off) }

// bypassCache reports false, because the mode Uncached has an effect only on Linux.
func bypassCache(*os.File) bool { return false }
