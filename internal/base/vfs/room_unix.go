//go:build linux || darwin

package vfs

import "golang.org/x/sys/unix"

// FreeBytes is what FreeBytes of the package asks.
func (osFS) FreeBytes(dir string) (int64, bool) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil || stat.Blocks == 0 { // some file systems of networks tell nothing
		return 0, false
	}
	return int64(stat.Bavail * uint64(stat.Bsize)), true
}
