package audit

import (
	"bytes"
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// List is like the package-level List, for the files of this log.
func (l *Log) List(ctx context.Context, beforeNumber uint64, limit int) ([]Entry, error) {
	l.deleteMu.RLock()
	defer l.deleteMu.RUnlock()
	return List(ctx, l.opts.FS, l.opts.Dir, beforeNumber, limit)
}

// List returns the newest entries numbered below beforeNumber, newest first; 0 means no bound. It
// returns at most limit entries, and never more than PageSizeMax. It skips invalid lines, and does
// not verify the hash chain.
//
// So that each action appears once, List also skips a Started entry if it has seen the entry with
// the action's outcome. To find outcomes beyond the bound, it reads as far as the first file that
// starts at or after the bound, but no further.
func List(ctx context.Context, disk vfs.FS, dir string, beforeNumber uint64, limit int) (list []Entry, err error) {
	files, err := listFiles(disk, dir)
	if err != nil {
		return nil, err
	}
	if beforeNumber == 0 {
		beforeNumber = numberMax + 1
	}
	if i := slices.IndexFunc(files, func(f logFile) bool { return f.firstNumber >= beforeNumber }); i >= 0 {
		files = files[:i+1]
	}
	hasOutcome := map[uint64]bool{}
	for _, f := range slices.Backward(files) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		data, err := f.read(disk, dir)
		if err != nil {
			return nil, err
		}
		for _, line := range slices.Backward(slices.Collect(bytes.Lines(data))) {
			if len(list) >= min(limit, PageSizeMax) {
				return list, nil
			}
			e, ok := decode(line)
			if !ok {
				continue
			}
			if hasOutcome[e.Start] = true; e.Number < beforeNumber && (e.Outcome != Started || !hasOutcome[e.Number]) {
				list = append(list, e.sanitized())
			}
		}
	}
	return list, nil
}
