package audit

import (
	"bytes"
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// List is like the package-level List, for the files of this log.
func (l *Log) List(ctx context.Context, before uint64, limit int) ([]Entry, error) {
	l.deleteMu.RLock()
	defer l.deleteMu.RUnlock()
	return List(ctx, l.opts.FS, l.opts.Dir, before, limit)
}

// List returns the newest entries numbered below before, newest first; a before of 0 means no
// bound. It returns at most limit entries, and never more than PageSizeMax. It skips invalid lines,
// and the Started entry of an action whose outcome is in the same file or the next. It does not
// verify the hash chain.
func List(ctx context.Context, disk vfs.FS, dir string, before uint64, limit int) (list []Entry, err error) {
	files, err := listFiles(disk, dir)
	if err != nil {
		return nil, err
	}
	if before == 0 {
		before = numberMax + 1
	}
	if i := slices.IndexFunc(files, func(f logFile) bool { return f.firstNumber >= before }); i >= 0 {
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
			if hasOutcome[e.Start] = true; e.Number < before && (e.Outcome != Started || !hasOutcome[e.Number]) {
				list = append(list, e.sanitized())
			}
		}
	}
	return list, nil
}
