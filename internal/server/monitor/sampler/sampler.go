package sampler

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// Options holds the dependencies of a Sampler. All are required.
type Options struct {
	Replicas iter.Seq[*replica.Replica] // yields the open replicas each time that it is used
	Now      func() time.Time
}

// Sampler takes the snapshots of one node. Its methods are safe for concurrent use, so sources and
// hooks can also be added while it runs.
type Sampler struct {
	opts    Options
	history atomic.Pointer[metrics.History]
	reads   sync.WaitGroup

	mu       sync.Mutex
	registry registry

	// round is a semaphore that guards the fields below. Unlike a mutex, it can be awaited with a
	// context and in virtual time.
	round     chan struct{}
	stopped   bool
	databases map[*replica.Replica]*database
	merger    merger
	// readers holds the node's readers, followed by each database's readers in the order of the
	// database names. It was built from readersRegistry.
	readers         []*reader
	readersRegistry registry
}

// database holds the readers of one open database.
type database struct {
	readers  []*reader // in the order of registry.databaseSources
	detector idleDetector
}

// registry holds the sources and hooks. Its slices are only appended to, so a copy stays valid.
type registry struct {
	readers         []*reader
	databaseSources []DatabaseSource
	beforePublish   []func(*metrics.History, *metrics.Snapshot) bool
	afterPublish    []func(*metrics.History, bool)
}

// New returns a Sampler without sources. It starts no goroutines.
func New(opts Options) *Sampler {
	s := &Sampler{opts: opts, round: make(chan struct{}, 1), merger: newMerger()}
	s.history.Store(new(metrics.History))
	return s
}

// History returns the latest snapshot with its history. It never blocks.
func (s *Sampler) History() *metrics.History { return s.history.Load() }

// AddSource adds a source. It replaces an earlier source with the same name.
func (s *Sampler) AddSource(source Source) {
	s.mu.Lock()
	defer s.mu.Unlock()
	readers := slices.Clone(s.registry.readers)
	readers = slices.DeleteFunc(readers, func(r *reader) bool { return r.Name == source.Name })
	readers = append(readers, &reader{Source: source})
	s.registry.readers = readers
}

// AddDatabaseSource adds a source for each database that is open now or later.
func (s *Sampler) AddDatabaseSource(source DatabaseSource) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.registry.databaseSources = append(s.registry.databaseSources, source)
}

// BeforePublish adds a hook that completes each snapshot. h.Latest has the same series as next, but
// is not yet a sample of h. The hook may change next only through its methods, such as Add and
// SetNote. If it returns true, the snapshot is recorded as a sample even if none is due.
//
// Hooks run one at a time, in the order in which they were added. They must not block, and must not
// retain their arguments.
func (s *Sampler) BeforePublish(hook func(h *metrics.History, next *metrics.Snapshot) (record bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.registry.beforePublish = append(s.registry.beforePublish, hook)
}

// AfterPublish adds a hook that receives each published history, and may retain it. forced reports
// whether SampleNow or a hook of BeforePublish demanded a sample. The hook must not block, so it
// has to leave I/O to another goroutine.
func (s *Sampler) AfterPublish(hook func(h *metrics.History, forced bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.registry.afterPublish = append(s.registry.afterPublish, hook)
}

// Run takes a snapshot at once and after every Interval. When ctx ends, it waits for the sources
// that are still being read.
func (s *Sampler) Run(ctx context.Context) {
	ticker := time.NewTicker(Interval)
	defer ticker.Stop()
	for ctx.Err() == nil {
		s.sample(ctx, s.readDue)
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
	s.round <- struct{}{}
	s.stopped = true
	<-s.round
	s.reads.Wait()
}

// Refresh takes an additional snapshot, and returns the new history. Like Run, it waits only briefly
// for a source that hangs. The caller must limit the rate of its calls.
func (s *Sampler) Refresh(ctx context.Context) *metrics.History {
	s.sample(ctx, s.readDue)
	return s.History()
}

// SampleNow reads all sources regardless of their intervals, records a sample, and returns the new
// history. It is meant for tests: it waits for every source until ctx ends, and no other snapshot
// is taken in the meantime.
func (s *Sampler) SampleNow(ctx context.Context) *metrics.History {
	s.sample(ctx, s.readAll)
	return s.History()
}

// sample runs one round. read is readDue or readAll, and reports whether a sample must be recorded.
func (s *Sampler) sample(ctx context.Context, read func(context.Context, []*reader) bool) {
	select {
	case s.round <- struct{}{}:
		defer func() { <-s.round }()
	case <-ctx.Done():
		return
	}
	if s.stopped {
		return
	}
	s.mu.Lock()
	registered := s.registry
	s.mu.Unlock()

	s.updateReaders(&registered)
	forced := read(ctx, s.readers)
	next := s.merge()
	h := s.History()
	for _, hook := range registered.beforePublish {
		if hook(h.WithLatest(next), next) {
			forced = true
		}
	}
	if forced {
		h = h.Record(next)
	} else {
		h = h.Add(next)
	}
	s.history.Store(h)
	for _, hook := range registered.afterPublish {
		hook(h, forced)
	}
}

// updateReaders creates and drops readers as sources are added and databases are opened and closed.
// It also checks which databases are idle.
func (s *Sampler) updateReaders(registered *registry) {
	replicas := slices.AppendSeq(make([]*replica.Replica, 0, len(s.databases)), s.opts.Replicas)
	if !s.hasReaders(registered, replicas) {
		s.rebuildReaders(registered, replicas)
	}
	for _, r := range replicas {
		d := s.databases[r]
		idle := d.detector.check(r)
		r.Idle.Store(idle)
		if idle {
			continue
		}
		for _, reader := range d.readers {
			reader.idle = false
		}
	}
}

// hasReaders reports whether the readers match the given sources and replicas.
func (s *Sampler) hasReaders(registered *registry, replicas []*replica.Replica) bool {
	return slices.Equal(registered.readers, s.readersRegistry.readers) &&
		len(registered.databaseSources) == len(s.readersRegistry.databaseSources) &&
		len(replicas) == len(s.databases) &&
		!slices.ContainsFunc(replicas, func(r *replica.Replica) bool { return s.databases[r] == nil })
}

// rebuildReaders replaces s.readers. It reuses the readers that are still needed.
func (s *Sampler) rebuildReaders(registered *registry, replicas []*replica.Replica) {
	slices.SortFunc(replicas, func(a, b *replica.Replica) int { return cmp.Compare(a.Record.Name, b.Record.Name) })
	all := slices.Clone(registered.readers)
	open := make(map[*replica.Replica]*database, len(replicas))
	for _, r := range replicas {
		d := s.databases[r]
		if d == nil {
			d = new(database)
		}
		for _, source := range registered.databaseSources[len(d.readers):] {
			d.addReader(r, source)
		}
		open[r] = d
		all = append(all, d.readers...)
	}
	s.databases, s.readers, s.readersRegistry = open, all, *registered
	s.merger.resetReaders()
}

func (d *database) addReader(r *replica.Replica, source DatabaseSource) {
	read := source.Open(r)
	added := &reader{
		forHealth: source.ForHealth,
		Name:      source.Name + " of database " + r.Record.Name,
		Interval:  source.Interval,
		Read:      func(out *metrics.Snapshot) { r.Readers.Do(func() { read(out) }) },
	}
	if source.SkipIdle != nil {
		added.skipIdle = func() bool { return r.Idle.Load() && source.SkipIdle(r) }
	}
	d.readers = append(d.readers, added)
}

// readDue reads the sources that are due and not busy. It waits for them only for a short time.
func (s *Sampler) readDue(ctx context.Context, readers []*reader) (record bool) {
	now := s.opts.Now()
	var due []*reader
	for _, r := range readers {
		if s.merger.collect(r) && r.isDue(now) {
			r.begin(now)
			due = append(due, r)
		}
	}
	queue := make(chan *reader, len(due))
	for _, r := range due {
		queue <- r
	}
	close(queue)
	s.reads.Go(func() {
		for r := range queue {
			r.read()
		}
	})
	waitBriefly(ctx, due)
	if len(queue) > 0 {
		for r := range queue {
			s.reads.Go(r.read)
		}
		waitBriefly(ctx, due)
	}
	return false
}

// readAll reads every source, and waits for all of them until ctx ends.
func (s *Sampler) readAll(ctx context.Context, readers []*reader) (record bool) {
	wait(ctx, readers)
	now := s.opts.Now()
	for _, r := range readers {
		if s.merger.collect(r) {
			r.begin(now)
			s.reads.Go(r.read)
		}
	}
	wait(ctx, readers)
	return true
}

func waitBriefly(ctx context.Context, readers []*reader) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	wait(ctx, readers)
}

// wait returns when no reader is busy, or ctx ends. It starts with the last reader, so that it
// wakes up only once if they are read in turn.
func wait(ctx context.Context, readers []*reader) {
	for _, r := range slices.Backward(readers) {
		if done := r.pending(); done != nil {
			select {
			case <-done:
			case <-ctx.Done():
				return
			}
		}
	}
}

// merge returns a snapshot of the last values of all readers, and the age of the ones that are
// busy.
func (s *Sampler) merge() *metrics.Snapshot {
	now := s.opts.Now()
	var oldest metrics.Series
	var healthAge float64
	for _, r := range s.readers {
		if s.merger.collect(r) {
			continue
		}
		age := now.Sub(r.startedAt).Seconds()
		if age > oldest.Value {
			oldest = metrics.Series{Value: age, Note: r.Name}
		}
		if r.forHealth {
			healthAge = max(healthAge, age)
		}
	}
	next := &metrics.Snapshot{At: now, Series: s.merger.merge(s.readers)}
	next.Add(metrics.SourceAgeSeconds, oldest)
	next.AddValue(metrics.HealthAgeSeconds, metrics.Labels{}, healthAge)
	return next
}
