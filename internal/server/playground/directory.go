package playground

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// A playground's directory has two entries, and an ordinary server creates neither. If an ordinary
// server is started on the directory later, its files are outside dataName and are never erased.
const (
	markerName = "rookery-playground.lock" // empty; locked while the playground runs
	dataName   = "rookery-playground.tmp"  // the node's data directory; erased at each start
)

// claimDirectory locks dir, and erases the data of an earlier playground in it. If dir contains
// anything else, claimDirectory changes nothing and returns an error.
func claimDirectory(fsys vfs.FS, dir string) (lock io.Closer, err error) {
	if err := fsys.MkdirAll(dir); err != nil {
		return nil, err
	}
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	isMarked := slices.Contains(names, markerName)
	for _, name := range names {
		// The root of an empty ext4 volume has the directory lost+found.
		if name != markerName && name != "lost+found" && (name != dataName || !isMarked) {
			return nil, fault.Errorf(fault.Invalid,
				"it contains %q, which is not part of a playground: set DataDir to an empty directory", name)
		}
	}
	if lock, err = fsys.Lock(path.Join(dir, markerName)); err != nil {
		return nil, fmt.Errorf("lock it against other playgrounds: %w", err)
	}
	// The marker must be durable before any data is, or a power cut could leave unmarked data.
	if err = fsys.SyncDir(dir); err == nil {
		err = fsys.RemoveAll(path.Join(dir, dataName))
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}
