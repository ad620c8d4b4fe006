package storage

import (
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

const (
	// watchdogInterval is the interval at which the watchdog checks running operations. With the
	// default SlowIOAfter, a hanging operation is reported within two seconds of its start.
	watchdogInterval = time.Second
	// slowLogInterval is the minimum interval between log messages about completed slow operations
	// of one kind. A slow disk tends to stay slow, and the log is on the same disk.
	slowLogInterval = time.Minute
)

// watchdog logs slow writes and syncs, and long-running readers. It has its own goroutine, because
// a goroutine that is blocked in I/O cannot report it. It starts before the environment's files are
// opened, and stops after they are closed.
type watchdog struct {
	quit     chan struct{} // nil if the goroutine was not started
	stopOnce sync.Once
	wg       sync.WaitGroup
}

// startWatchdog starts the goroutine, unless Options.ManualFlush or Options.ReadOnly is set.
func (e *Env) startWatchdog() {
	if e.opts.ManualFlush || e.opts.ReadOnly {
		return
	}
	e.watchdog.quit = make(chan struct{})
	e.watchdog.wg.Go(e.runWatchdog)
}

// stop stops the goroutine and waits for it to exit.
func (w *watchdog) stop() {
	if w.quit == nil {
		return
	}
	w.stopOnce.Do(func() { close(w.quit) })
	w.wg.Wait()
}

func (e *Env) runWatchdog() {
	ticker := time.NewTicker(watchdogInterval)
	defer ticker.Stop()
	slowIO, readers := slowIOLogger{env: e, watch: e.io.Watch()}, readerMonitor{env: e}
	for {
		select {
		case <-e.watchdog.quit:
			slowIO.check()
			return
		case <-ticker.C:
			slowIO.check()
			readers.check()
		}
	}
}

// slowIOLogger logs slow operations. Completed ones are logged at most once per slowLogInterval for
// each kind; a hanging operation is always logged.
type slowIOLogger struct {
	env   *Env
	watch *iometrics.Watch
	kinds map[iometrics.Kind]*slowOps
}

// slowOps aggregates the slow operations of one kind that have not been logged yet.
type slowOps struct {
	loggedAt time.Time
	longest  iometrics.Event
	count    int
}

func (l *slowIOLogger) check() {
	hanging, ended := l.watch.Poll()
	now := l.env.opts.Now()
	for _, op := range hanging {
		l.env.opts.Logger.Warn("disk operation is stalled", "dir", l.env.opts.Dir, "kind", op.Kind.String(), "file", op.File,
			"duration", now.Sub(op.Start).String(), "bytes", op.Bytes)
	}
	for _, e := range ended {
		l.add(e)
	}
	for _, kind := range iometrics.Kinds() {
		if ops := l.kinds[kind]; ops != nil && ops.count > 0 && (ops.loggedAt.IsZero() || now.Sub(ops.loggedAt) >= slowLogInterval) {
			l.env.opts.Logger.Warn("slow disk operation", "dir", l.env.opts.Dir, "kind", kind.String(), "file", ops.longest.File,
				"duration", ops.longest.Duration.String(), "bytes", ops.longest.Bytes, "count", ops.count)
			*ops = slowOps{loggedAt: now}
		}
	}
}

// add counts e toward the next message for its kind, which shows the longest operation.
func (l *slowIOLogger) add(e iometrics.Event) {
	if l.kinds == nil {
		l.kinds = map[iometrics.Kind]*slowOps{}
	}
	ops := l.kinds[e.Kind]
	if ops == nil {
		ops = &slowOps{}
		l.kinds[e.Kind] = ops
	}
	ops.count++
	if e.Duration >= ops.longest.Duration {
		ops.longest = e
	}
}
