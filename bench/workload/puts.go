package workload

import (
	"fmt"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
)

// puts measures durable puts of new keys with 1, 64 and 512 writers, and the bytes that the 64
// writers cause to be written.
func (r *round) puts() error {
	next := &atomic.Uint64{}
	next.Store(r.loaded)
	if r.config.wants(Put1) {
		rate, err := r.putRate(next, 1, func() func([]Row) error { return r.engine.Commit }, nil)
		if err != nil {
			return fmt.Errorf("%s: %w", Put1, err)
		}
		r.add(Put1, "1/s", rate)
	}
	if r.config.wants(Put64, P99Put64, Bytes64) {
		if err := r.putsWithBytes(next); err != nil {
			return fmt.Errorf("%s: %w", Put64, err)
		}
	}
	if r.config.wants(Put512) {
		rate, err := r.joinedRate(next, 512, nil)
		if err != nil {
			return fmt.Errorf("%s: %w", Put512, err)
		}
		r.add(Put512, "1/s", rate)
	}
	return nil
}

// putsWithBytes runs put/64, and counts the bytes written to the disk until everything has been
// flushed.
func (r *round) putsWithBytes(next *atomic.Uint64) error {
	if err := r.engine.Settle(); err != nil {
		return err
	}
	before, counted := bytesToDisk()
	first := next.Load()
	var times latencies
	rate, err := r.joinedRate(next, 64, &times)
	if err != nil {
		return err
	}
	r.add(Put64, "1/s", rate)
	r.add(P99Put64, "ms", float64(times.percentile(99).Microseconds())/1000)
	if err := r.engine.Settle(); err != nil {
		return err
	}
	if after, ok := bytesToDisk(); ok && counted {
		r.add(Bytes64, "B", float64(after-before)/float64(next.Load()-first))
	}
	return nil
}

// putRate returns the puts per second of the given number of writers. Each writer gets a commit
// function from newCommitFunc, and calls it with one row at a time.
func (r *round) putRate(next *atomic.Uint64, writers int, commitOf func() func([]Row) error, times *latencies) (float64, error) {
	return measure(r.config, writers, func(int) (func() error, int) {
		row, commit := make([]Row, 1), commitOf()
		return func() error {
			i := next.Add(1) - 1
			row[0].Key = appendKey(row[0].Key[:0], i)
			row[0].Value = r.documents.appendTo(row[0].Value[:0], i)
			return commit(row)
		}, 1
	}, times)
}

// groupCommitRate is like putRate, but merges the rows of all writers into as few commits as
// possible.
func (r *round) joinedRate(next *atomic.Uint64, writers int, times *latencies) (float64, error) {
	j := newJoiner(r.engine)
	var running sync.WaitGroup
	for range j.runners(writers) {
		running.Go(j.run)
	}
	rate, err := r.putRate(next, writers, j.commitOf, times)
	j.close()
	running.Wait()
	return rate, err
}

// groupCommitter implements group commit on top of an Engine. It collects puts while the previous
// commit is being written, and never waits longer than that for more. The goroutine that runs a
// group also waits for it to become durable, which saves a wakeup. If the engine is a
// PipelinedEngine, the next goroutine to get commitMu runs the next group meanwhile.
type joiner struct {
	engine Engine
	turn   sync.Mutex // held by the goroutine that runs a group

	mu      sync.Mutex // guards the fields below
	changed sync.Cond  // signaled when a put arrives, when a group is durable, and on close; uses mu
	waiting []*put
	closed  bool
}

// pendingPut is the row of a writer that waits for a commit.
type put struct {
	row    Row
	answer chan error // capacity 1
}

// commitGroup holds the puts of one commit. It implements PutQueue.
type group struct {
	joiner *joiner
	puts   []*put
	rows   []Row // the rows that the last call of Take returned
}

func newJoiner(e Engine) *joiner {
	j := &joiner{engine: e}
	j.changed.L = &j.mu
	return j
}

// runners returns how many groups may be in flight, each with its own goroutine. Pebble is fastest
// without a limit.
func (j *joiner) runners(writers int) int {
	if _, canRunAhead := j.engine.(AheadEngine); canRunAhead {
		return writers
	}
	return 1
}

// newCommitFunc returns a function with which a single writer puts one row. The function returns
// when the row is durable.
func (j *joiner) commitOf() func(rows []Row) error {
	p := &put{answer: make(chan error, 1)}
	return func(rows []Row) error {
		p.row = rows[0]
		j.mu.Lock()
		j.waiting = append(j.waiting, p)
		j.changed.Signal()
		j.mu.Unlock()
		return <-p.answer
	}
}

// run commits one group after another, until close is called.
func (j *joiner) run() {
	g := group{joiner: j}
	for {
		wait, err := j.runGroup(&g)
		if len(g.puts) == 0 {
			return
		}
		if err == nil {
			err = wait()
		}
		j.mu.Lock()
		j.changed.Signal()
		j.mu.Unlock()
		runtime.Gosched() // let the next group start its write before the writers of this one are woken
		for _, p := range g.puts {
			p.answer <- err
		}
	}
}

// runGroup waits for commitMu and for the first put. It then commits the pending puts, and any that
// arrive while the engine has to wait. It leaves g empty if the committer is closed and no puts
// remain.
func (j *joiner) runGroup(g *group) (wait func() error, err error) {
	j.turn.Lock()
	defer j.turn.Unlock()
	g.puts = g.puts[:0]
	if !j.waitForFirst() {
		return nil, nil
	}
	if e, canRunAhead := j.engine.(AheadEngine); canRunAhead {
		return e.CommitAhead(g)
	}
	return func() error { return nil }, j.engine.Commit(g.Take(math.MaxInt))
}

// waitForFirst blocks until a put is pending. It returns false if the committer is closed and no
// puts remain.
func (j *joiner) waitForFirst() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	for len(j.waiting) == 0 && !j.closed {
		j.changed.Wait()
	}
	return len(j.waiting) > 0
}

// Take moves up to count pending puts into the group, and returns their rows.
func (g *group) Take(count int) []Row {
	j := g.joiner
	j.mu.Lock()
	defer j.mu.Unlock()
	count = min(count, len(j.waiting))
	g.rows = g.rows[:0]
	for _, p := range j.waiting[:count] {
		g.puts, g.rows = append(g.puts, p), append(g.rows, p.row)
	}
	j.waiting = j.waiting[:copy(j.waiting, j.waiting[count:])]
	return g.rows
}

// Pending returns the number of puts that no group has taken yet.
func (g *group) Waiting() int {
	g.joiner.mu.Lock()
	defer g.joiner.mu.Unlock()
	return len(g.joiner.waiting)
}

// Await blocks until a put is pending or ready returns true.
func (g *group) Await(ready func() bool) {
	j := g.joiner
	j.mu.Lock()
	defer j.mu.Unlock()
	for len(j.waiting) == 0 && !ready() {
		j.changed.Wait()
	}
}

func (j *joiner) close() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.closed = true
	j.changed.Broadcast()
}
