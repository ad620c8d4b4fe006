package replica

import (
	"errors"
	"io/fs"
	"path"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// damageMarkerName is the file that describes the damage in the directory of an environment.
const damageMarkerName = "damage"

// Damage remembers, across restarts, that a storage environment is corrupt.
type Damage struct {
	fs     vfs.FS
	marker string
	cause  atomic.Pointer[error]
}

// Load reads the marker from the environment's directory. It must return before other calls begin. If the
// marker is unreadable, the next read or scrub finds the damage again.
func (d *Damage) Load(fsys vfs.FS, dir string) {
	d.fs, d.marker = fsys, path.Join(dir, damageMarkerName)
	if text, err := vfs.ReadFile(fsys, d.marker); err == nil {
		d.cause.Store(new(fault.Errorf(fault.Corrupt, "%s", text)))
	}
}

// Record records damage, unless some is known already. After an error, the record lasts until the next Load.
func (d *Damage) Record(cause error) (isNew bool, err error) {
	if !d.cause.CompareAndSwap(nil, &cause) {
		return false, nil
	}
	return true, vfs.WriteFileDurable(d.fs, d.marker, []byte(cause.Error()))
}

// Clear forgets the damage.
func (d *Damage) Clear() error {
	if d.cause.Swap(nil) == nil {
		return nil
	}
	if err := d.fs.Remove(d.marker); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Err returns the first damage that was recorded, or nil.
func (d *Damage) Err() error {
	if cause := d.cause.Load(); cause != nil {
		return *cause
	}
	return nil
}
