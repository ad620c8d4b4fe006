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

// RecoverCluster makes a stopped server the only node of its cluster, by running cluster.Recover on
// its data directory, o.Dir. The result describes the recovery, including the nodes and databases
// that are lost. If commit is false, RecoverCluster only computes that description and changes
// nothing.
//
// It returns a *DataDirInUseError if a server is using the directory, and otherwise the errors of
// cluster.Recover.
func RecoverCluster(o cluster.Options, commit bool) (plan cluster.RecoveryPlan, err error) {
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
