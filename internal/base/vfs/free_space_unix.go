//go:build linux || darwin

package vfs

import "golang.org/x/sys/unix"

// FreeBytes implements the optional method that the package-level FreeBytes calls. It uses
// statfs(2).
func (osFS) FreeBytes(dir string) (int64, bool) {
	var stat unix.Statfs_t
	// Some network file systems report a total of zero blocks, so their free space is unknown.
	if err := unix.Statfs(dir, &stat); err != nil || stat.Blocks == 0 {
		return 0, false
	}
	return int64(stat.Bavail * uint64(stat.Bsize)), true
}

// CapacityBytes implements the optional method that the package-level CapacityBytes calls.
func (osFS) CapacityBytes(dir string) (int64, bool) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil || stat.Blocks == 0 {
		return 0, false
	}
	return int64(stat.Blocks * uint64(stat.Bsize)), true
}
