package eventlog

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/ringfile"
)

// writeLoop writes new events to the file until the log is closed.
func (l *Log) writeLoop() {
	defer close(l.done)
	w := ringfile.Writer{File: ringFile(l.opts.FS, l.opts.Path)}
	defer w.Close()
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
		slots := make([]byte, 0, len(list)*slotBytes)
		for i := range list {
			slots = appendSlot(slots, &list[i])
		}
		if err := w.Write(list[0].Number, slots); err != nil {
			// The next attempt rewrites these events. New events do not wake the writer before then.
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
