package setup

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Entries of a data directory. Package server creates the last two.
const (
	settingsName  = "setup.json"
	lockName      = "lock"
	databasesName = "Databases"
)

// SettingsFile returns the path of the settings that the page has saved in dataDir, or "" if there
// are none.
func SettingsFile(fsys vfs.FS, dataDir string) string {
	name := path.Join(dataDir, settingsName)
	if _, err := fsys.Stat(name); err != nil {
		return "" // The server reports an inaccessible directory when it opens it.
	}
	return name
}

// directory is the data directory of the new node.
type directory struct {
	fs   vfs.FS
	path string
}

// list returns the entries of a subdirectory that count as data. A missing directory has none.
func (d directory) list(subdirectory string) ([]string, error) {
	names, err := d.fs.List(path.Join(d.path, subdirectory))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if subdirectory != "." {
		return names, err
	}
	// The root of an empty ext4 volume has the directory lost+found.
	return slices.DeleteFunc(names, func(name string) bool { return name == lockName || name == "lost+found" }), err
}

func (d directory) checkEmpty(subdirectory string) error {
	names, err := d.list(subdirectory)
	if len(names) > 0 {
		return fault.Errorf(fault.Invalid, "the setup page is only for a new server, but %s contains %q",
			path.Join(d.path, subdirectory), names[0])
	}
	return err
}

// withLock calls f with the lock that a running server holds, and fails if that lock is taken.
func (d directory) withLock(f func() error) error {
	if err := d.fs.MkdirAll(d.path); err != nil {
		return err
	}
	lock, err := d.fs.Lock(path.Join(d.path, lockName))
	if err != nil {
		return err
	}
	return errors.Join(f(), lock.Close())
}

// create saves the settings, unless another process has used the directory since the page opened.
func (d directory) create(settings map[string]string) error {
	return d.withLock(func() error {
		if err := d.checkEmpty("."); err != nil {
			return err
		}
		return d.save(settings)
	})
}

func (d directory) save(settings map[string]string) error {
	text, err := json.MarshalIndent(settings, "", "  ")
	if err != nil {
		return err
	}
	return vfs.WriteFileDurable(d.fs, path.Join(d.path, settingsName), append(text, '\n'))
}

// rollBack removes the files of a failed attempt, for which create found the directory empty. It
// removes nothing if a client has created a database during the attempt.
func (d directory) rollBack() error {
	return d.withLock(func() error {
		if err := d.checkEmpty(databasesName); err != nil {
			return err
		}
		names, err := d.list(".")
		for _, name := range names {
			err = errors.Join(err, d.fs.RemoveAll(path.Join(d.path, name)))
		}
		return errors.Join(err, d.fs.SyncDir(d.path))
	})
}
