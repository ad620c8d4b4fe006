package server

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/storage"
)

// RecoverCluster runs cluster.Recover on o.Dir, the data directory of a stopped server. If commit
// is false, it only returns the plan. It returns a *DataDirInUseError if a server is using the
// directory, and otherwise the errors of cluster.Recover.
func RecoverCluster(o cluster.Options, commit bool) (plan cluster.Recovery, err error) {
	l := layout{root: o.Dir}
	if _, err := o.FS.Stat(path.Join(l.system(), storage.DataFileName)); errors.Is(err, fs.ErrNotExist) {
		return plan, &cluster.RecoveryError{Reason: fmt.Sprintf("%s is not the data directory of a server", o.Dir)}
	}
	lock, err := o.FS.Lock(l.lock())
	if _, locked := errors.AsType[*vfs.LockedError](err); locked {
		return plan, &DataDirInUseError{Dir: o.Dir, Cause: err}
	}
	if err != nil {
		return plan, fmt.Errorf("lock data directory: %w", err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	o.Dir = l.system()
	return cluster.Recover(o, commit)
}
