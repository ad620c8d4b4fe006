//go:build !linux

package vfs

import "os"

func stopReadAhead(*os.File) {}

func readOnce(f *os.File, p []byte, off int64) (int, error) { return f.ReadAt(p, off) }
