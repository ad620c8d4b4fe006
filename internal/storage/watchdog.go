package storage

import (
	"sync"
	"sync/atomic"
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
// a goroutine that is blocked in I/O cannot report it. Every disk operation starts the goroutine if
// necessary. It exits once the environment is suspended and nothing is left to watch or to log.
type watchdog struct {
	env  *Env
	quit chan struct{} // nil if the environment has no watchdog
	wg   sync.WaitGroup

	// Only the watchdog goroutine uses the next two fields.
	slowIO  slowIOLogger
	readers readerMonitor

	mu      sync.Mutex
	running atomic.Bool // written under mu
	stopped bool
}

// init enables the watchdog, unless Options.ManualFlush or Options.ReadOnly is set.
func (w *watchdog) init(e *Env) {
	if e.opts.ManualFlush || e.opts.ReadOnly {
		return
	}
	w.env, w.quit = e, make(chan struct{})
	w.slowIO = slowIOLogger{env: e, watch: e.io.Watch()}
	w.readers = readerMonitor{env: e}
}

// start starts the goroutine unless it is running. The caller must first make its work visible to
// tryExit.
func (w *watchdog) start() {
	if w.quit == nil || w.running.Load() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.stopped && !w.running.Swap(true) {
		w.wg.Go(w.run)
	}
}

// stop stops the goroutine permanently and waits for it to exit.
func (w *watchdog) stop() {
	w.mu.Lock()
	if w.quit != nil && !w.stopped {
		close(w.quit)
	}
	w.stopped = true
	w.mu.Unlock()
	w.wg.Wait()
}

func (w *watchdog) run() {
	ticker := time.NewTicker(watchdogInterval)
	defer ticker.Stop()
	for {
		select {
		case <-w.quit:
			w.slowIO.check()
			return
		case <-ticker.C:
		}
		lastEvent := w.env.io.Last()
		w.slowIO.check()
		w.readers.check()
		if w.env.Suspended() && !w.slowIO.hasUnlogged() && w.tryExit(lastEvent) {
			return
		}
	}
}

// tryExit marks the goroutine as ended, unless there has been activity since the I/O event with the
// given number. It clears the flag first, so a concurrent start either sees the cleared flag or has
// its work seen here.
func (w *watchdog) tryExit(lastEvent uint64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running.Store(false)
	active := !w.env.Suspended() || len(w.env.io.Running()) > 0 || w.env.io.Last() != lastEvent
	w.running.Store(active)
	return !active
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

// hasUnlogged reports whether slow operations wait for the next message.
func (l *slowIOLogger) hasUnlogged() bool {
	for _, ops := range l.kinds {
		if ops.count > 0 {
			return true
		}
	}
	return false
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
