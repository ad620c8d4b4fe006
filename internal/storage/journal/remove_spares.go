package journal

import (
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// RemoveSpares deletes the spare files in dir, which a log keeps for reuse. No Log may be open on
// dir.
func RemoveSpares(fsys vfs.FS, dir string) error {
	listed, err := listFiles(fsys, dir)
	if err != nil {
		return err
	}
	for _, f := range listed.spares {
		if err := fsys.Remove(path.Join(dir, spareName(f.Number))); err != nil {
			return fmt.Errorf("remove spare journal %d: %w", f.Number, err)
		}
	}
	return nil
}
