package objstore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// umaskFS wraps vfs.OS, which creates private files and directories. It lets the umask decide the
// permissions of the files and directories that a Folder creates.
type umaskFS struct{ vfs.FS }

func (u umaskFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	if mode&vfs.Exclusive == 0 {
		return u.FS.Open(name, mode)
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return nil, err
	}
	if err := file.Close(); err != nil {
		return nil, err
	}
	return u.FS.Open(name, mode&^(vfs.Create|vfs.Exclusive))
}

// MkdirAll syncs the parent of each directory that it creates, outermost first.
func (u umaskFS) MkdirAll(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := u.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := u.MkdirAll(parent); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return u.SyncDir(parent)
}
