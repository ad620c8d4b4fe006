package journal

import (
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// BytesBetween returns the size of the journal files between two positions, including the unused
// ends of files and excluding files that have been retired. Package storage uses it to measure the
// journals that a backup retains.
func (l *Log) BytesBetween(from, to Position) (total int64) {
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	for _, f := range l.pool.files {
		if f.Number < from.Journal || f.Number > to.Journal {
			continue
		}
		size := f.SizeBytes
		if f.Number == to.Journal {
			size = to.Off
		}
		if f.Number == from.Journal {
			size -= from.Off
		}
		total += max(size, 0)
	}
	return total
}

// Remove is like Retire, but deletes the files instead of keeping spares. It is meant for a full
// disk, on which the journals that were retained for a backup must be given up.
func (l *Log) Remove(firstKept uint64) error {
	for {
		retired, _, ok := l.pool.popRetirable(firstKept)
		if !ok {
			return nil
		}
		if err := l.pool.retireFile(retired, false); err != nil {
			return err
		}
	}
}

// RemoveBefore is like Log.Remove for a directory on which no Log is open. It deletes the journals
// in dir whose numbers are less than firstKept, and returns how many it deleted.
func RemoveBefore(fsys vfs.FS, dir string, firstKept uint64) (removed int, err error) {
	listed, err := listFiles(fsys, dir)
	if err != nil {
		return 0, err
	}
	for _, f := range listed.journals {
		if f.Number >= firstKept {
			break
		}
		if err := fsys.Remove(path.Join(dir, fileName(f.Number))); err != nil {
			return removed, fmt.Errorf("remove used journal %d: %w", f.Number, err)
		}
		removed++
	}
	return removed, nil
}
