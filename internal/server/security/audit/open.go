package audit

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Options specifies the location and retention of a log. All fields except Anchors are required.
type Options struct {
	FS               vfs.FS
	Dir              string
	Retention        time.Duration // a file is deleted once all its entries are older than this
	RetainedBytesMax int64         // the oldest files are deleted while the total size exceeds this
	Anchors          Anchors       // if nil, only the hash chain protects the log
	Now              func() time.Time
	Logger           *slog.Logger
}

// Open opens the log in o.Dir, or creates one. It also opens a damaged log, and leaves the damage
// in place for Verify to find.
func Open(o Options) (*Log, error) {
	if err := o.FS.MkdirAll(o.Dir); err != nil {
		return nil, fmt.Errorf("create the directory of the audit log: %w", err)
	}
	lock, err := o.FS.Lock(path.Join(o.Dir, "lock"))
	if err != nil {
		return nil, fmt.Errorf("lock the audit log, which only one node can use: %w", err)
	}
	l := &Log{opts: o, dirLock: lock}
	if err := l.recoverHead(); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return l, nil
}

// recoverHead finds the newest entry. It removes the partial line that a crash can leave after that
// entry; such a line was never acknowledged as written.
func (l *Log) recoverHead() error {
	files, err := listFiles(l.opts.FS, l.opts.Dir)
	if err != nil {
		return err
	}
	for _, f := range slices.Backward(files) {
		data, err := f.read(l.opts.FS, l.opts.Dir)
		if err != nil {
			return err
		}
		var size, validBytes int
		var last Anchor
		for line := range bytes.Lines(data) {
			size += len(line)
			// A file cannot have more entries than bytes, so an entry number that is fileBytesMax
			// or more above the file's first number is forged. Continuing from it could exhaust the
			// entry numbers.
			if e, ok := decode(line); ok && e.Number < f.firstNumber+fileBytesMax {
				validBytes, last = size, Anchor{Number: e.Number, Hash: hashLine(line)}
			}
		}
		switch {
		case size-validBytes > lineBytesMax || size > fileBytesMax || validBytes > 0 && last.Number < f.firstNumber:
			// The invalid data at the end is longer than a line, the file is oversized, or its last
			// entry is numbered below the number in its name. A crash cannot cause any of these, so
			// preserve the file as evidence. l.size stays 0, so the next entry starts a new file.
			l.head = Anchor{Number: max(last.Number, f.firstNumber), Hash: last.Hash}
			return nil
		case validBytes == 0:
			if err := errors.Join(l.opts.FS.Remove(path.Join(l.opts.Dir, f.name)), l.opts.FS.SyncDir(l.opts.Dir)); err != nil {
				return fmt.Errorf("remove an incomplete file of the audit log: %w", err)
			}
			continue
		case validBytes < size:
			l.opts.Logger.Warn("removed an incomplete entry from the end of the audit log", "file", f.name, "bytes", size-validBytes)
		}
		// A crashed process may have left its last entry unsynced. Sync it now, because new entries
		// must not be chained to an entry that could still be lost.
		if err := errors.Join(f.writeAt(l.opts.FS, l.opts.Dir, nil, int64(validBytes)), l.opts.FS.SyncDir(l.opts.Dir)); err != nil {
			return fmt.Errorf("open the audit log: %w", err)
		}
		l.head, l.file, l.size = last, f, int64(validBytes)
		return nil
	}
	return nil
}
