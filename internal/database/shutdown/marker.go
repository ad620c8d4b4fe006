package shutdown

import (
	"errors"
	"io/fs"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
)

// markerName is the name of the marker file in the directory of a database.
const markerName = "shutdown"

// IsClean reports whether the data file in dir is the one that MarkClean has recorded. It also
// returns true if there is no marker, as in a new database or one from an earlier release, so that
// an upgrade does not change how the database numbers its writes.
func IsClean(fsys vfs.FS, dir string) bool {
	got, err := vfs.ReadFile(fsys, path.Join(dir, markerName))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	want, err := cleanMarker(fsys, dir)
	return err == nil && string(got) == want
}

// MarkOpen durably empties the marker, and creates it if necessary. It needs no free disk blocks.
func MarkOpen(fsys vfs.FS, dir string) error {
	f, err := fsys.Open(path.Join(dir, markerName), vfs.Write|vfs.Create)
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(0), f.Sync(), f.Close(), fsys.SyncDir(dir))
}

// MarkClean records the identity of the data file of a closed database. The marker is not synced,
// because it does not match after a restart of the machine anyway.
func MarkClean(fsys vfs.FS, dir string) error {
	marker, err := cleanMarker(fsys, dir)
	if err != nil {
		return err
	}
	f, err := fsys.Open(path.Join(dir, markerName), vfs.Write)
	if err != nil {
		return err
	}
	_, err = f.WriteAt([]byte(marker), 0)
	return errors.Join(err, f.Truncate(int64(len(marker))), f.Close())
}

func cleanMarker(fsys vfs.FS, dir string) (string, error) {
	info, err := fsys.Stat(storage.DataFile(dir))
	return "clean " + info.Identity + "\n", err
}
