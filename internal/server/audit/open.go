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

// Options says where a log is and how long it is kept. All fields but Anchors are required.
type Options struct {
	FS        vfs.FS
	Dir       string
	KeepFor   time.Duration // files whose entries are all older are deleted
	KeepBytes int64         // the oldest files are deleted while all together are larger
	Anchors   Anchors       // nil: only the chain protects the log
	Now       func() time.Time
	Logger    *slog.Logger
}

// Open continues the log in a directory, or begins one. A damaged log opens too: the damage stays there for Verify to find.
func Open(o Options) (*Log, error) {
	if err := o.FS.MkdirAll(o.Dir); err != nil {
		return nil, fmt.Errorf("create the directory of the audit log: %w", err)
	}
	lock, err := o.FS.Lock(path.Join(o.Dir, "lock"))
	if err != nil {
		return nil, fmt.Errorf("lock the audit log, which only one node can use: %w", err)
	}
	l := &Log{o: o, lock: lock}
	if err := l.findEnd(); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return l, nil
}

// findEnd finds the newest entry. It removes what a crash can leave after it: a part of one line, which nobody was told is written.
func (l *Log) findEnd() error {
	files, err := listFiles(l.o.FS, l.o.Dir)
	if err != nil {
		return err
	}
	for _, f := range slices.Backward(files) {
		data, err := f.read(l.o.FS, l.o.Dir)
		if err != nil {
			return err
		}
		var size, good int
		var last Anchor
		for line := range bytes.Lines(data) {
			size += len(line)
			if e, ok := decode(line); ok && e.Number < f.first+fileBytesMax { // a forged number must not use up all numbers
				good, last = size, Anchor{Number: e.Number, Hash: hashOf(line)}
			}
		}
		switch {
		case size-good > lineBytesMax || size > fileBytesMax || good > 0 && last.Number < f.first: // no crash does this: keep it, and begin a new file
			l.head = Anchor{Number: max(last.Number, f.first), Hash: last.Hash}
			return nil
		case good == 0:
			if err := errors.Join(l.o.FS.Remove(path.Join(l.o.Dir, f.name)), l.o.FS.SyncDir(l.o.Dir)); err != nil {
				return fmt.Errorf("remove an incomplete file of the audit log: %w", err)
			}
			continue
		case good < size:
			l.o.Logger.Warn("removed an incomplete entry from the end of the audit log", "file", f.name, "bytes", size-good)
		}
		// A process that died may have left its last entry unsynced, and nothing may be chained to an entry that can still get lost.
		if err := errors.Join(f.writeAt(l.o.FS, l.o.Dir, nil, int64(good)), l.o.FS.SyncDir(l.o.Dir)); err != nil {
			return fmt.Errorf("open the audit log: %w", err)
		}
		l.head, l.file, l.size = last, f, int64(good)
		return nil
	}
	return nil
}
