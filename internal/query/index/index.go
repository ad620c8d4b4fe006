package index

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// Index is one open index: an environment with rows, and a loop that follows the documents. Its methods may be called by any number of goroutines.
type Index struct {
	set     *Set
	spec    atomic.Pointer[spec] // priority, lock mode and state may change, nothing else
	dir     string
	log     *slog.Logger
	program *program
	env     *storage.Env
	totals  *inverted.TotalCache // of env
	begun   time.Time            // when it was made

	openedAt  int64 // nanoseconds since 1970
	openError error // why env is nil

	history *history

	bell    chan struct{} // capacity 1: there may be something to do
	stop    context.CancelFunc
	stopped chan struct{} // closed when the loop has ended

	// What only the loop uses.

	sink      sink
	world     world
	progress  *progress     // written while mu is held, so that others may read it then
	linked    bool          // maps have looked at other documents
	tidied    bool          // see output.go
	exchanged uint64        // see exchange.go
	hurried   bool          // see hurry
	waited    time.Duration // see resumeLater

	replaces   atomic.Bool  // it waits to take the place of the one with its name
	everywhere atomic.Bool  // it follows more collections than those of its sources
	queriedAt  atomic.Int64 // nanoseconds since 1970; 0: never
	wideRows   atomic.Int64 // most rows that one document, or part of it, gave
	passed     atomic.Pointer[passed]
	changedBy  atomic.Uint64 // the last transaction that has changed rows, or is about to; see etag

	working sync.Mutex // held during a batch, and above mu: who pauses the index waits for it

	mu sync.Mutex // guards what follows; held for a moment
	standing
	changed chan struct{} // closed when standing changes, and replaced
	reads   bool          // a batch has a snapshot of the documents, or is about to take one, and has not committed what it found; see follower.go
}

// standing is how an index stands, for those who wait for it and those who look.
type standing struct {
	// upto is the etag of a write up to which all changes of the documents are in what readers see.
	upto int64
	// valuesUpto likewise is the number of a change of compare-exchange values.
	valuesUpto uint64
	built      bool // it has once had all documents
	builtAt    time.Time
	paused     bool
	err        error // why the loop has ended for good; nil while it works, or was closed
	closed     bool
	speed      speed
}

// Name returns the name of the index, as its definition has it.
func (x *Index) Name() string { return x.spec.Load().name() }

// Built says whether the index has once had all documents.
func (x *Index) Built() bool {
	now, _ := x.standingNow()
	return now.built
}

// ring wakes the loop.
func (x *Index) ring() { ring(x.bell) }

// ring rings a bell of capacity 1: one ring is as good as many.
func ring(bell chan struct{}) {
	select {
	case bell <- struct{}{}:
	default:
	}
}

// standingNow returns how the index stands, and a channel that is closed when that changes.
func (x *Index) standingNow() (standing, <-chan struct{}) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.standing, x.changed
}

// change lets fn change how the index stands, and tells those who wait.
func (x *Index) change(fn func(*standing)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	fn(&x.standing)
	close(x.changed)
	x.changed = make(chan struct{})
}

// tell publishes what has become of the index.
func (x *Index) tell(act changes.Act) { x.set.tell(act, x.Name()) }

// run is the loop of the index: it takes in what was written, batch by batch, and sleeps when there is nothing. It ends with ctx, or when the environment has failed.
func (x *Index) run(ctx context.Context) {
	defer close(x.stopped)
	defer x.hurry(false)
	for ctx.Err() == nil {
		more, err := x.turn(ctx)
		if err == nil {
			x.waited = 0
		} else if ctx.Err() == nil {
			more = x.outlive(ctx, err)
		}
		if x.hurry(more); more {
			x.rest(ctx)
		} else if !x.sleep(ctx) {
			return
		}
	}
}

// hurry says whether the index has more to do, and so others have to wait, if it has a high priority.
func (x *Index) hurry(more bool) {
	more = more && x.spec.Load().priority() == PriorityHigh
	if more == x.hurried {
		return
	}
	if x.hurried = more; more {
		x.set.hurried.Add(1)
	} else {
		x.set.hurried.Add(-1)
	}
}

// rest leaves the machine to others for a while between two batches, for as long as the last one may have taken: always if the index has a low priority, and if it has none
// while one with a high priority has something to do.
func (x *Index) rest(ctx context.Context) {
	switch p := x.spec.Load().priority(); {
	case p == PriorityLow, p == PriorityNormal && x.set.hurried.Load() > 0:
		_ = retry.Sleep(ctx, batchTimeMax)
	}
}

// sleep waits for the bell. It is false when ctx has ended.
func (x *Index) sleep(ctx context.Context) bool {
	select {
	case <-x.bell:
		return true
	case <-ctx.Done():
		return false
	}
}

// turn runs a batch, unless the index shall not work. more says that there is more to do already.
func (x *Index) turn(ctx context.Context) (more bool, err error) {
	x.working.Lock()
	defer x.working.Unlock()
	if now, _ := x.standingNow(); now.paused || now.err != nil || x.spec.Load().disabled() {
		return false, nil
	}
	x.setReads(true)
	defer x.setReads(false)
	b := x.newBatch()
	more, err = b.run(ctx)
	if b.committed || more || err != nil {
		x.history.add(b.figures(err))
	}
	return more || b.full, err
}
