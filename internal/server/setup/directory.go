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
	pendingName   = "setup.pending" // exists from the start of an attempt until its commit or rollback
	lockName      = "lock"
	databasesName = "Databases"
)

// SettingsFile returns the path of the settings that the page has saved in dataDir, or "" if there
// are none.
func SettingsFile(fsys vfs.FS, dataDir string) string {
	return existingPath(fsys, path.Join(dataDir, settingsName))
}

// PendingFile returns the path of the file that marks an unfinished attempt in dataDir, or "" if
// there is none. [Commit] or [RollBack] finishes the attempt.
func PendingFile(fsys vfs.FS, dataDir string) string {
	return existingPath(fsys, path.Join(dataDir, pendingName))
}

func existingPath(fsys vfs.FS, name string) string {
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
	// The root of an empty ext4 volume has the directory lost+found. An attempt that fails or
	// crashes while it creates its pending file can leave the temporary file of
	// vfs.WriteFileDurable.
	ignored := []string{lockName, "lost+found", pendingName + ".new"}
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(ignored, name) }), err
}

func (d directory) checkEmpty() error {
	names, err := d.list(".")
	if len(names) > 0 {
		return fault.Errorf(fault.Invalid, "the setup page is only for a new server, but %s contains %q",
			path.Clean(d.path), names[0])
	}
	return err
}

func (d directory) checkNoDatabases() error {
	names, err := d.list(databasesName)
	if len(names) > 0 {
		return fault.Errorf(fault.Invalid, "a client created a database during a setup attempt, and setup never "+
			"removes a database (%s). Stop the server. To start over without the database, empty %s. To keep it, "+
			"delete %s, remove any %s and %s from %s, and start the server again",
			path.Join(d.path, databasesName, names[0]), d.path, pendingName, joinKey, tokenKey, settingsName)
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
// It reports whether it has begun to write, in which case a failed attempt needs a [RollBack].
func (d directory) create(settings map[string]string) (modified bool, err error) {
	err = d.withLock(func() error {
		if err := d.checkEmpty(); err != nil {
			return err
		}
		modified = true
		if err := vfs.WriteFileDurable(d.fs, path.Join(d.path, pendingName), nil); err != nil {
			return err
		}
		return d.save(settings)
	})
	return modified, err
}

func (d directory) save(settings any) error {
	text, err := json.MarshalIndent(settings, "", "  ")
	if err != nil {
		return err
	}
	return vfs.WriteFileDurable(d.fs, path.Join(d.path, settingsName), append(text, '\n'))
}

// remove durably removes the given entries in order, and stops at the first error.
func (d directory) remove(names ...string) error {
	for _, name := range names {
		if err := d.fs.RemoveAll(path.Join(d.path, name)); err != nil {
			return err
		}
		if err := d.fs.SyncDir(d.path); err != nil {
			return err
		}
	}
	return nil
}

// Commit finishes a successful attempt. It deletes the settings for the join, with which a node
// that is removed from its cluster would join again when it restarts.
func Commit(fsys vfs.FS, dataDir string) error {
	d := directory{fs: fsys, path: dataDir}
	name := path.Join(dataDir, settingsName)
	text, err := vfs.ReadFile(fsys, name)
	if err != nil {
		return err
	}
	var settings map[string]json.RawMessage
	if err := json.Unmarshal(text, &settings); err != nil {
		return fault.Errorf(fault.Invalid, "read %s: %v", name, err)
	}
	delete(settings, joinKey)
	delete(settings, tokenKey)
	if err := d.save(settings); err != nil {
		return err
	}
	return d.remove(pendingName)
}

// RollBack removes the files of an unfinished attempt, which began in an empty directory. It fails
// and removes nothing if a client has created a database since then.
func RollBack(fsys vfs.FS, dataDir string) error {
	d := directory{fs: fsys, path: dataDir}
	return d.withLock(func() error {
		_, err := fsys.Stat(path.Join(dataDir, pendingName))
		if errors.Is(err, fs.ErrNotExist) {
			return nil // The attempt has written nothing, or another process has finished it.
		}
		if err != nil {
			return err
		}
		if err := d.checkNoDatabases(); err != nil {
			return err
		}
		names, err := d.list(".")
		if err != nil {
			return err
		}
		// In this order, the start after a crash repeats the rollback without opening partial data.
		names = slices.DeleteFunc(names, func(name string) bool { return name == pendingName })
		return d.remove(slices.Concat([]string{settingsName}, names, []string{pendingName})...)
	})
}
