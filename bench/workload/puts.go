package workload

import (
	"fmt"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
)

// measurePuts measures durable puts of new keys with 1, 64 and 512 writers, and the bytes that the
// 64 writers cause to be written.
func (r *engineRound) measurePuts() error {
	nextDocument := &atomic.Uint64{}
	nextDocument.Store(r.loadedCount)
	if r.config.wants(Put1) {
		rate, err := r.putRate(nextDocument, 1, func() func([]Row) error { return r.engine.Commit }, nil)
		if err != nil {
			return fmt.Errorf("%s: %w", Put1, err)
		}
		r.add(Put1, "1/s", rate)
	}
	if r.config.wants(Put64, P99Put64, Bytes64) {
		if err := r.measurePutsAndWrittenBytes(nextDocument); err != nil {
			return fmt.Errorf("%s: %w", Put64, err)
		}
	}
	if r.config.wants(Put512) {
		rate, err := r.groupCommitRate(nextDocument, 512, nil)
		if err != nil {
			return fmt.Errorf("%s: %w", Put512, err)
		}
		r.add(Put512, "1/s", rate)
	}
	return nil
}

// measurePutsAndWrittenBytes runs put/64, and counts the bytes written to the disk until everything
// has been flushed.
func (r *engineRound) measurePutsAndWrittenBytes(nextDocument *atomic.Uint64) error {
	if err := r.engine.Settle(); err != nil {
		return err
	}
	before, haveBefore := bytesToDisk()
	first := nextDocument.Load()
	var times latencies
	rate, err := r.groupCommitRate(nextDocument, 64, &times)
	if err != nil {
		return err
	}
	r.add(Put64, "1/s", rate)
	r.add(P99Put64, "ms", float64(times.percentile(99).Microseconds())/1000)
	if err := r.engine.Settle(); err != nil {
		return err
	}
	if after, ok := bytesToDisk(); ok && haveBefore {
		r.add(Bytes64, "B", float64(after-before)/float64(nextDocument.Load()-first))
	}
	return nil
}

// putRate returns the puts per second of the given number of writers. Each writer gets a commit
// function from newCommitFunc, and calls it with one row at a time. The writers take the numbers of
// their new documents from nextDocument. If times is not nil, it receives the latencies.
func (r *engineRound) putRate(nextDocument *atomic.Uint64, writers int, newCommitFunc func() func([]Row) error, times *latencies) (float64, error) {
	return measure(r.config, writers, func(int) (func() error, int) {
		row, commit := make([]Row, 1), newCommitFunc()
		return func() error {
			i := nextDocument.Add(1) - 1
			row[0].Key = appendKey(row[0].Key[:0], i)
			row[0].Value = r.documents.appendTo(row[0].Value[:0], i)
			return commit(row)
		}, 1
	}, times)
}

// groupCommitRate is like putRate, but merges the rows of all writers into as few commits as
// possible.
func (r *engineRound) groupCommitRate(nextDocument *atomic.Uint64, writers int, times *latencies) (float64, error) {
	gc := newGroupCommitter(r.engine)
	var running sync.WaitGroup
	for range gc.runnerCount(writers) {
		running.Go(gc.run)
	}
	rate, err := r.putRate(nextDocument, writers, gc.newCommitFunc, times)
	gc.close()
	running.Wait()
	return rate, err
}

// groupCommitter implements group commit on top of an Engine. A group consists of the puts that
// arrived while the previous commit was being written; the committer adds no delay of its own to
// collect more. The goroutine that commits a group also waits for it to become durable, which saves
// a wakeup. If the engine is a PipelinedEngine, the next goroutine to get commitMu commits the next
// group meanwhile.
type groupCommitter struct {
	engine   Engine
	commitMu sync.Mutex // held by the goroutine that collects a group and passes it to the engine

	mu      sync.Mutex // guards the fields below
	changed sync.Cond  // signaled when a put arrives, when a group is durable, and on close; uses mu
	pending []*pendingPut
	closed  bool
}

// pendingPut is the row of a writer that waits for a commit.
type pendingPut struct {
	row    Row
	result chan error // capacity 1
}

// commitGroup holds the puts of one commit. It implements PutQueue.
type commitGroup struct {
	committer *groupCommitter
	puts      []*pendingPut
	rows      []Row // the rows that the last call of Take returned
}

func newGroupCommitter(e Engine) *groupCommitter {
	gc := &groupCommitter{engine: e}
	gc.changed.L = &gc.mu
	return gc
}

// runnerCount returns how many groups may be in flight, each with its own goroutine. A pipelined
// engine gets one per writer, which amounts to no limit, because Pebble is fastest that way.
func (gc *groupCommitter) runnerCount(writers int) int {
	if _, pipelined := gc.engine.(PipelinedEngine); pipelined {
		return writers
	}
	return 1
}

// newCommitFunc returns a function with which a single writer puts one row. The function returns
// when the row is durable.
func (gc *groupCommitter) newCommitFunc() func(rows []Row) error {
	p := &pendingPut{result: make(chan error, 1)}
	return func(rows []Row) error {
		p.row = rows[0]
		gc.mu.Lock()
		gc.pending = append(gc.pending, p)
		gc.changed.Signal()
		gc.mu.Unlock()
		return <-p.result
	}
}

// run commits one group after another, until close is called.
func (gc *groupCommitter) run() {
	g := commitGroup{committer: gc}
	for {
		wait, err := gc.runGroup(&g)
		if len(g.puts) == 0 {
			return
		}
		if err == nil {
			err = wait()
		}
		gc.mu.Lock()
		gc.changed.Signal()
		gc.mu.Unlock()
		runtime.Gosched() // let the next group start its write before the writers of this one are woken
		for _, p := range g.puts {
			p.result <- err
		}
	}
}

// runGroup waits for commitMu and for the first put, and then commits the pending puts as the group
// g. A PipelinedEngine may also take puts that arrive while it waits for earlier commits. The
// returned function blocks until the group is durable. runGroup leaves g empty if the committer is
// closed and no puts remain.
func (gc *groupCommitter) runGroup(g *commitGroup) (wait func() error, err error) {
	gc.commitMu.Lock()
	defer gc.commitMu.Unlock()
	g.puts = g.puts[:0]
	if !gc.waitForPendingPut() {
		return nil, nil
	}
	if e, pipelined := gc.engine.(PipelinedEngine); pipelined {
		return e.CommitPipelined(g)
	}
	return func() error { return nil }, gc.engine.Commit(g.Take(math.MaxInt))
}

// waitForPendingPut blocks until a put is pending. It returns false if the committer is closed and
// no puts remain.
func (gc *groupCommitter) waitForPendingPut() bool {
	gc.mu.Lock()
	defer gc.mu.Unlock()
	for len(gc.pending) == 0 && !gc.closed {
		gc.changed.Wait()
	}
	return len(gc.pending) > 0
}

// Take moves up to count pending puts into the group, and returns their rows.
func (g *commitGroup) Take(count int) []Row {
	gc := g.committer
	gc.mu.Lock()
	defer gc.mu.Unlock()
	count = min(count, len(gc.pending))
	g.rows = g.rows[:0]
	for _, p := range gc.pending[:count] {
		g.puts, g.rows = append(g.puts, p), append(g.rows, p.row)
	}
	gc.pending = gc.pending[:copy(gc.pending, gc.pending[count:])]
	return g.rows
}

// Pending returns the number of puts that no group has taken yet.
func (g *commitGroup) Pending() int {
	g.committer.mu.Lock()
	defer g.committer.mu.Unlock()
	return len(g.committer.pending)
}

// Await blocks until a put is pending or ready returns true.
func (g *commitGroup) Await(ready func() bool) {
	gc := g.committer
	gc.mu.Lock()
	defer gc.mu.Unlock()
	for len(gc.pending) == 0 && !ready() {
		gc.changed.Wait()
	}
}

func (gc *groupCommitter) close() {
	gc.mu.Lock()
	defer gc.mu.Unlock()
	gc.closed = true
	gc.changed.Broadcast()
}
