package journal

import (
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// BytesBetween returns the number of bytes between two positions, counting only files that are in
// use.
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
// disk.
func (l *Log) Remove(before uint64) error {
	for {
		retired, _, ok := l.pool.popRetirable(before)
		if !ok {
			return nil
		}
		if err := l.pool.retireFile(retired, false); err != nil {
			return err
		}
	}
}

// RemoveBefore deletes the journals in dir whose numbers are less than before, and returns how many
// it deleted. No Log may be open on dir.
func RemoveBefore(fsys vfs.FS, dir string, before uint64) (removed int, err error) {
	listed, err := listFiles(fsys, dir)
	if err != nil {
		return 0, err
	}
	for _, f := range listed.journals {
		if f.Number >= before {
			break
		}
		if err := fsys.Remove(path.Join(dir, fileName(f.Number))); err != nil {
			return removed, fmt.Errorf("remove used journal %d: %w", f.Number, err)
		}
		removed++
	}
	return removed, nil
}
