package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// RefillMarkerName is the file that exists in a database's directory while a refill is pending.
const RefillMarkerName = "refill"

// Refill records that a replica has lost its files, until an intact replica has sent it all
// changes. The record survives restarts. In the zero value, no refill is pending.
type Refill struct {
	fs     vfs.FS
	marker string

	// mu serializes Update, including its I/O: no session may continue until the marker is durable.
	mu      sync.Mutex
	pending atomic.Bool

	isAfterDamage bool
}

// BeginRefillAfterDamage prepares the directory for the successor of a damaged replica.
func BeginRefillAfterDamage(fsys vfs.FS, dir string) error {
	r := Refill{fs: fsys, marker: path.Join(dir, RefillMarkerName), isAfterDamage: true}
	return r.Begin()
}

// IsAfterDamage reports whether a refill is pending because the node has discarded damaged files.
func (r *Refill) IsAfterDamage() bool { return r.pending.Load() && r.isAfterDamage }

// Load reads the state from the database's directory. It must return before other calls begin.
func (r *Refill) Load(fsys vfs.FS, dir string) error {
	r.fs, r.marker = fsys, path.Join(dir, RefillMarkerName)
	names, err := fsys.List(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("list the database's files: %w", err)
	}
	if !slices.Contains(names, RefillMarkerName) {
		return nil
	}
	r.pending.Store(true)
	text, err := vfs.ReadFile(fsys, r.marker)
	r.isAfterDamage = string(text) == damageMarkerName
	return err
}

// Begin records that a refill is pending. It must run before lost files are created again.
func (r *Refill) Begin() error {
	if err := r.fs.MkdirAll(path.Dir(r.marker)); err != nil {
		return fmt.Errorf("create the database's directory: %w", err)
	}
	var reason []byte
	if r.isAfterDamage {
		reason = []byte(damageMarkerName)
	}
	if err := vfs.WriteFileDurable(r.fs, r.marker, reason); err != nil {
		return fmt.Errorf("write the refill marker: %w", err)
	}
	r.pending.Store(true)
	return nil
}

// State returns the state that the replica reports to the other replicas.
func (r *Refill) State(isPromotable bool) replication.RefillState {
	switch {
	case r.pending.Load():
		return replication.AwaitsRefill
	case isPromotable:
		return replication.NotPromoted
	}
	return replication.Intact
}

// Update applies the state of a source; see replication.Options.OnSourceState. A promotable has only
// the data of its sources, so it awaits a refill if they do.
func (r *Refill) Update(source replication.RefillState, isPromotable bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if source == replication.AwaitsRefill && isPromotable && !r.pending.Load() {
		return r.Begin()
	}
	if source == replication.Intact && r.pending.CompareAndSwap(true, false) {
		// A marker that remains after an error is removed at the first catch-up after a restart.
		// Until then, a strict database refuses requests, so the removal must survive a power cut.
		if r.fs.Remove(r.marker) == nil {
			_ = r.fs.SyncDir(path.Dir(r.marker))
		}
	}
	return nil
}

// IsPending reports whether a refill is pending.
func (r *Refill) IsPending() bool { return r.pending.Load() }

// Err returns an error if a refill is pending.
func (r *Refill) Err() error {
	if !r.pending.Load() {
		return nil
	}
	if r.isAfterDamage {
		return fault.Errorf(fault.Unavailable, "the replica was damaged, and the other replicas are filling it again")
	}
	return fault.Errorf(fault.Unavailable, "files of this database were lost, and this replica has not been refilled yet: "+
		"start an intact replica, or, if none is left, delete %s and reload the database, "+
		"and do not put the lost files back afterwards", r.marker)
}
