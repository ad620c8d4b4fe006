package eventlog

import (
	"fmt"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// writeLoop writes new events to the file until the log is closed.
func (l *Log) writeLoop() {
	defer close(l.done)
	w := writer{fs: l.opts.FS, path: l.opts.Path}
	defer w.close()
	added := l.added
	var retry <-chan time.Time
	for closing := false; !closing; {
		select {
		case <-added:
		case <-retry:
		case <-l.closing:
			closing = true
		}
		added, retry = l.added, nil
		list, status := l.List(Query{After: l.Status().Saved, OldestFirst: true})
		if len(list) == 0 {
			continue
		}
		if err := w.save(list); err != nil {
			// The file's content is unknown after a failed sync, so the next attempt reopens the
			// file and rewrites these events. New events do not wake the writer before then.
			w.close()
			l.fail(fmt.Errorf("write the event log: %w", err))
			added, retry = nil, time.After(retryInterval)
			continue
		}
		l.mu.Lock()
		l.status.Saved, l.status.Err = status.Last, nil
		l.mu.Unlock()
	}
}

// fail records err in the status. It logs only the first of consecutive failures.
func (l *Log) fail(err error) {
	l.mu.Lock()
	isNew := l.status.Err == nil
	l.status.Err = err
	l.mu.Unlock()
	if isNew {
		l.opts.Logger.Warn("cannot persist event log; keeping cluster events in memory", "err", err)
	}
}

// writer owns the file, which it opens when it saves the first event.
type writer struct {
	fs   vfs.FS
	path string
	file vfs.File
}

// save writes and syncs a list of events with consecutive numbers.
func (w *writer) save(list []Event) error {
	if err := w.open(); err != nil {
		return err
	}
	for len(list) > 0 { // runs twice if the list wraps around the ring
		first := slotIndex(list[0].Number)
		n := min(len(list), EventsMax-first)
		slots := make([]byte, 0, n*slotBytes)
		for i := range n {
			slots = appendSlot(slots, &list[i])
		}
		if _, err := w.file.WriteAt(slots, int64(first)*slotBytes); err != nil {
			return err
		}
		list = list[n:]
	}
	return w.file.Sync()
}

func (w *writer) open() error {
	if w.file != nil {
		return nil
	}
	f, err := w.fs.Open(w.path, vfs.Write|vfs.Create)
	if err != nil {
		return err
	}
	w.file = f
	if err := f.Allocate(0, FileBytes); err != nil {
		return err
	}
	return w.fs.SyncDir(path.Dir(w.path))
}

func (w *writer) close() {
	if w.file != nil {
		_ = w.file.Close() // Sync has already reported any write error
		w.file = nil
	}
}
