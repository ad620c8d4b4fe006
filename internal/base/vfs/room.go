package vfs

// FreeBytes is how much can still be written to the disk that has dir; false where the file system does not tell.
func FreeBytes(fsys FS, dir string) (int64, bool) {
	if disk, ok := fsys.(interface{ FreeBytes(string) (int64, bool) }); ok {
		return disk.FreeBytes(dir)
	}
	return 0, false
}
