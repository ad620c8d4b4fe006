package diagnosis

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/ringfile"
	"github.com/rookerydb/rookery/internal/server/noderpc"
)

// Options holds the dependencies of a Service.
type Options struct {
	FS       vfs.FS
	RingPath string // empty means that the metrics are not saved
	// Profiling reports whether the server may profile its process without an explicit request.
	Profiling  bool
	Metrics    func() *metrics.History      // must not block
	Events     []eventlog.Event             // the event log at the start, oldest first
	AlertHolds map[alert.Name]time.Duration // the holds that the settings change
	Dialer     noderpc.Dialer
	Logger     *slog.Logger
}

// Service gathers the diagnostics of one node. Its methods are safe for concurrent use.
type Service struct {
	opts      Options
	ring      ring
	recorder  *recorder // nil if the metrics are not saved
	profiler  profiler
	crashNote string
	cpuNote   atomic.Value // string
	heapNote  atomic.Value // string
	baseline  atomic.Pointer[heapBaseline]
	source    atomic.Pointer[PartSource]
	partSlots chan struct{} // a semaphore; see acquirePartSlot
}

// New returns a Service. It reads the ring file, and starts no goroutines. If the file exists but
// cannot be read, the service leaves it untouched.
func New(opts Options) *Service {
	s := &Service{opts: opts, ring: newRing(opts.FS, opts.RingPath), partSlots: make(chan struct{}, partSlotsMax)}
	s.opts.Events = nil // only this function needs them
	if opts.RingPath == "" {
		return s
	}
	headers, last, err := s.ring.list()
	if err != nil {
		opts.Logger.Warn("cannot read the saved metrics; keeping new metrics in memory", "err", err)
		return s
	}
	s.recorder = &recorder{writer: ringfile.Writer{File: s.ring.File}, lastSlot: last}
	s.crashNote = s.ring.describeCrashes(headers, findCrashes(opts.Events))
	return s
}

// Annotate adds the notes about crashes, CPU and heap to the next snapshot, and the holds that a
// replay needs. It is a hook of the sampler, and never blocks or demands a sample.
func (s *Service) Annotate(_ *metrics.History, next *metrics.Snapshot) (record bool) {
	if s.crashNote != "" {
		next.SetNote(metrics.UncleanStartsTotal, metrics.Labels{}, s.crashNote)
	}
	if note, _ := s.cpuNote.Load().(string); note != "" {
		next.SetNote(metrics.CPUUsedRatio, metrics.Labels{}, note)
	}
	if note, _ := s.heapNote.Load().(string); note != "" {
		next.SetNote(metrics.MemoryBytes, metrics.Labels{"heap"}, note)
	}
	for name, hold := range s.opts.AlertHolds {
		next.AddValue(metrics.AlertHoldSeconds, metrics.Labels{string(name)}, hold.Seconds())
	}
	return false
}

// RunProfiler updates the notes about CPU and heap until ctx ends.
func (s *Service) RunProfiler(ctx context.Context) {
	if !s.opts.Profiling {
		return
	}
	var load loadTracker
	var heap heapTracker
	for wait(ctx, pollInterval) {
		latest := s.opts.Metrics().Latest()
		if latest.At.Sub(heap.checkedAt).Abs() >= heapInterval {
			s.heapNote.Store(heap.check(latest.At))
			s.baseline.Store(heap.older)
		}
		if load.claimProfileIfDue(latest.At, latest.Sum(metrics.CPUUsedRatio)) {
			s.cpuNote.Store(s.describeLoad(ctx))
		} else if load.highSince.IsZero() && latest.At.Sub(load.profiledAt).Abs() >= highLoadInterval {
			s.cpuNote.Store("")
		}
	}
}

// wait waits for d. It returns false if ctx ends first.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
