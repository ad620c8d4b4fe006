//go:build !linux

package workload

import (
	"errors"
	"io/fs"
	"path/filepath"
)

func fileSystem(string) string { return "an unnamed file system" }

func processor() string { return "unnamed processor" }

func memory() string { return "unknown memory" }

func syncDisks() {}

var errLinuxOnly = errors.New("this workload is measured on Linux only")

func usageOf(int) (processUsage, error) { return processUsage{}, errLinuxOnly }

func evictFiles(string) error { return errLinuxOnly }

func bytesToDisk() (int64, bool) { return 0, false }

func bytesWrittenToDevice(string) (int64, bool) { return 0, false }

func anonymousBytes() (int64, bool) { return 0, false }

// MemoryOf is not supported on this system, and returns false.
func MemoryOf(int) (bytes int64, ok bool) { return 0, false }

// AllocatedBytes returns the total length of the files under dir.
func AllocatedBytes(dir string) (total int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			total += info.Size()
		}
		return err
	})
	return total, err
}
