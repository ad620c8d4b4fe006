package vfs

// FreeBytes returns the free space on the disk that holds dir. It returns false if the file system
// does not report that.
func FreeBytes(fsys FS, dir string) (int64, bool) {
	if disk, ok := fsys.(interface{ FreeBytes(string) (int64, bool) }); ok {
		return disk.FreeBytes(dir)
	}
	return 0, false
}
