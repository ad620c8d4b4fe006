package vfs

import (
	"errors"
	"fmt"
	"io"
	"path"
)

// ReadFile returns the contents of the named file. The caller owns the result.
func ReadFile(fsys FS, name string) ([]byte, error) {
	f, err := fsys.Open(name, 0)
	if err != nil {
		return nil, err
	}
	data, err := readAll(f)
	return data, errors.Join(err, f.Close())
}

func readAll(f File) ([]byte, error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	data := make([]byte, size)
	n, err := f.ReadAt(data, 0)
	if errors.Is(err, io.EOF) { // the file shrank after Size, or the read ended exactly at its end
		err = nil
	}
	return data[:n], err
}

// WriteFileDurable atomically replaces the contents of the named file with data. If it returns nil,
// the new contents survive a power cut. If it fails or is interrupted by a power cut, the file has
// either the old or the new contents, never a mixture. It uses name+".new" as a temporary file,
// overwriting any file of that name.
func WriteFileDurable(fsys FS, name string, data []byte) error {
	temp := name + ".new"
	if err := writeSynced(fsys, temp, data); err != nil {
		return errors.Join(fmt.Errorf("write %q: %w", temp, err), removeIfExists(fsys, temp))
	}
	if err := fsys.Rename(temp, name); err != nil {
		return fmt.Errorf("rename %q to %q: %w", temp, name, err)
	}
	if err := fsys.SyncDir(path.Dir(name)); err != nil {
		return fmt.Errorf("sync the directory of %q: %w", name, err)
	}
	return nil
}

func writeSynced(fsys FS, name string, data []byte) error {
	f, err := fsys.Open(name, Write|Create)
	if err != nil {
		return err
	}
	return errors.Join(overwriteAndSync(f, data), f.Close())
}

func overwriteAndSync(f File, data []byte) error {
	if err := f.Truncate(0); err != nil {
		return err
	}
	if _, err := f.WriteAt(data, 0); err != nil {
		return err
	}
	return f.Sync()
}

// removeIfExists removes the temporary file of a failed write, if there is one.
func removeIfExists(fsys FS, name string) error {
	if _, err := fsys.Stat(name); err != nil {
		return nil
	}
	return fsys.Remove(name)
}
