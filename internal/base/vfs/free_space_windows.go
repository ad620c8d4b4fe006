package vfs

import (
	"path/filepath"

	"golang.org/x/sys/windows"
)

// FreeBytes implements the optional method that the package-level FreeBytes calls. It uses
// GetDiskFreeSpaceEx.
func (osFS) FreeBytes(dir string) (int64, bool) {
	name, err := windows.UTF16PtrFromString(filepath.FromSlash(dir))
	var free uint64
	if err != nil || windows.GetDiskFreeSpaceEx(name, &free, nil, nil) != nil {
		return 0, false
	}
	return int64(free), true
}

// CapacityBytes implements the optional method that the package-level CapacityBytes calls.
func (osFS) CapacityBytes(dir string) (int64, bool) {
	name, err := windows.UTF16PtrFromString(filepath.FromSlash(dir))
	var total uint64
	if err != nil || windows.GetDiskFreeSpaceEx(name, nil, &total, nil) != nil {
		return 0, false
	}
	return int64(total), true
}
