package queuesink

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// Options say what a sink works with. Try needs DB, Values and Now only.
type Options struct {
	DB         *database.DB
	Values     patch.Values // for cmpxchg(); nil offers none
	Now        func() time.Time
	Key        uint64 // of the task, for good
	Definition Definition
	Task       Task
	Replicas   Replicas // nil: there are none
	// Consumer makes one for the queues of a script, without connecting.
	Consumer func(queues []string) (consume.Consumer, error)
	// Redact takes the secrets of the connection string out of an error.
	Redact func(error) error
	Logger *slog.Logger
}

// Replicas is what a sink needs of a *replication.Set.
type Replicas interface {
	feed.Replicas
	WrittenElsewhere() (written changevector.Vector, complete bool, changed <-chan struct{})
}

// Task is what a sink needs of a *job.Task.
type Task interface {
	Confirm(ctx context.Context) error
	Position() string
	Advance(position string)
	Save(ctx context.Context) error
	Count(n int64)
	Report(err error)
	Pause(ctx context.Context, why error) error
}

// sink is one pass.
type sink struct {
	Options
	books   books
	letters deadletter.List
	restart Restart
	isFresh bool // nothing was stored since the restart, which so also counts for topics that have no offsets yet
	status  *status
	beganAt atomic.Pointer[int64] // the database's etag before the first write of a script; nil until then
}

// pauseError is a failure that waiting does not end.
type pauseError struct{ error }

// Run stores messages until ctx ends, or until it pauses the task. It waits for a broker that is absent.
func Run(ctx context.Context, o Options) error {
	s := &sink{Options: o, books: booksOf(o.Key), letters: deadletter.List{DB: o.DB, Task: o.Key}, status: newStatus(o.Task)}
	s.restart, s.isFresh = s.status.now.Restart, s.status.now.Written == ""
	s.status.pruneDeliveries(o.Definition.Scripts)
	s.catchUp(ctx)
	s.hearOthers(ctx)
	working, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var all sync.WaitGroup
	start := func(name string, work func(ctx context.Context, works func(backlog int64)) error) {
		all.Go(func() { stop(s.persist(working, name, work)) })
	}
	for i := range o.Definition.Scripts {
		if script := &o.Definition.Scripts[i]; !script.Disabled {
			r := &reader{sink: s, program: o.program(script), name: fmt.Sprintf("script %q", script.Name)}
			start(r.name, r.read)
		}
	}
	start("retry dead letters", s.retry)
	start("remove old message IDs", s.expire)
	all.Wait()
	if pause, ok := errors.AsType[pauseError](context.Cause(working)); ok {
		return o.Task.Pause(ctx, pause.error)
	}
	return ctx.Err()
}

// catchUp waits for what the owner before has stored: without that, its messages would be applied again.
func (s *sink) catchUp(ctx context.Context) {
	written, err := changevector.Parse(s.status.now.Written)
	if err != nil || len(written) == 0 {
		return
	}
	patience, cancel := context.WithTimeout(ctx, catchUpMax)
	defer cancel()
	if err := s.DB.AwaitKnown(patience, written); err != nil && ctx.Err() == nil {
		s.Logger.Warn("queue sink goes on without the last writes of its previous owner", "err", err)
		s.status.change(func() { s.status.now.Written = "" })
	}
}

// hearOthers waits a moment for what the other replicas have written. One that starts together with this node may have a batch that it has neither sent nor told the cluster of.
func (s *sink) hearOthers(ctx context.Context) {
	patience, cancel := context.WithTimeout(ctx, hearOthersMax)
	defer cancel()
	for s.Replicas != nil {
		written, complete, changed := s.Replicas.WrittenElsewhere()
		if s.DB.AwaitKnown(patience, written) != nil || complete {
			return
		}
		select {
		case <-changed:
		case <-patience.Done():
			return
		}
	}
}

// persist repeats work until it succeeds, ctx ends or the task has to pause. work calls works
// whenever it has made progress.
func (s *sink) persist(ctx context.Context, name string, work func(ctx context.Context, works func(backlog int64)) error) error {
	backoff := retry.Backoff{Min: backoffMin, Max: backoffMax}
	for pause := backoffMin; ; pause = backoff.Next(pause) {
		err := work(ctx, func(backlog int64) {
			pause = backoffMin
			s.status.works(name, backlog)
		})
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		_, isFinal := errors.AsType[pauseError](err)
		if err = fmt.Errorf("%s: %w", name, s.Redact(err)); isFinal {
			return pauseError{err}
		}
		if pause == backoffMin {
			s.Logger.Warn("queue sink failed", "err", err)
		}
		s.status.fails(name, err, s.Now().Add(pause))
		if err := retry.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}
