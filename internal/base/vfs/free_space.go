package vfs

// FreeBytes returns the free space on the disk that holds dir. It calls the method FreeBytes of
// fsys, which is optional and not part of FS. It returns false if fsys has no such method, or
// cannot determine the free space.
func FreeBytes(fsys FS, dir string) (int64, bool) {
	if disk, ok := fsys.(interface{ FreeBytes(string) (int64, bool) }); ok {
		return disk.FreeBytes(dir)
	}
	return 0, false
}

// CapacityBytes is like FreeBytes, but returns the size of the disk.
func CapacityBytes(fsys FS, dir string) (int64, bool) {
	if disk, ok := fsys.(interface{ CapacityBytes(string) (int64, bool) }); ok {
		return disk.CapacityBytes(dir)
	}
	return 0, false
}
