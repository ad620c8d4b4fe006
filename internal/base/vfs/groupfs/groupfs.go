package groupfs

import (
	"os"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// New returns a file system that is like inner, but sets vfs.Info.Shared only if users outside the
// file's group have access.
func New(inner vfs.FS) vfs.FS { return groupFS{inner} }

type groupFS struct{ vfs.FS }

func (g groupFS) Stat(name string) (vfs.Info, error) {
	info, err := g.FS.Stat(name)
	if err != nil || !info.Shared {
		return info, err
	}
	// Only files of the operating system are ever shared.
	osInfo, err := os.Stat(name)
	if err != nil {
		return vfs.Info{}, err
	}
	info.Shared = osInfo.Mode().Perm()&0o007 != 0
	return info, nil
}
