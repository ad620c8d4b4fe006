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

// Options holds the dependencies of a sink. Try needs only DB, Values and Now.
type Options struct {
	DB         *database.DB
	Values     patch.CompareExchangeReader // the compare-exchange values that scripts read with cmpxchg(); may be nil
	Now        func() time.Time
	Key        uint64 // the task's permanent ID
	Definition Definition
	Task       Task
	Replicas   Replicas // nil if there are no other replicas
	// NewConsumer creates a consumer for the queues of a script, without connecting.
	NewConsumer func(queues []string) (consume.Consumer, error)
	// Redact removes the connection string's secrets from an error.
	Redact func(error) error
	Logger *slog.Logger
}

// Replicas is the subset of *replication.Set that a sink uses.
type Replicas interface {
	feed.Replicas
	// WrittenElsewhere returns a change vector with each connected replica's last local write.
	// complete reports whether all replicas are connected. changed is closed when either result may
	// have changed.
	WrittenElsewhere() (written changevector.Vector, complete bool, changed <-chan struct{})
}

// Task is the subset of *job.Task that a sink uses.
type Task interface {
	Confirm(ctx context.Context) error
	Position() string
	Advance(position string)
	Save(ctx context.Context) error
	AddProcessed(n int64)
	Report(err error)
	Pause(ctx context.Context, reason error) error
}

// sink holds the state of one call of Run.
type sink struct {
	Options
	checkpoints checkpointStore
	deadLetters deadletter.List
	restart     Restart
	// startedWithoutCommits is set if the status recorded no commit when Run began, as is the case
	// right after an operator has reset the read position (see Restart). The restart's starting
	// point then also applies to topics without stored offsets.
	startedWithoutCommits bool
	status                *statusTracker
	// the database's last etag before this pass first applied a script's writes; nil until then
	firstWriteAfter atomic.Pointer[int64]
}

// pauseError is a failure that retrying cannot fix. It pauses the task.
type pauseError struct{ error }

// Run stores messages until ctx is canceled or it pauses the task. It keeps retrying while the
// broker is unreachable.
func Run(ctx context.Context, o Options) error {
	s := &sink{
		Options: o, checkpoints: newCheckpointStore(o.Key), deadLetters: deadletter.List{DB: o.DB, Task: o.Key}, status: newStatusTracker(o.Task),
	}
	s.restart, s.startedWithoutCommits = s.status.current.Restart, s.status.current.Written == ""
	s.status.pruneDeliveries(o.Definition.Scripts)
	s.awaitPreviousOwnerWrites(ctx)
	s.awaitPeerWrites(ctx)
	runCtx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var wg sync.WaitGroup
	start := func(name string, work func(ctx context.Context, onProgress func(backlog int64)) error) {
		wg.Go(func() { stop(s.runWithRetry(runCtx, name, work)) })
	}
	for i := range o.Definition.Scripts {
		if script := &o.Definition.Scripts[i]; !script.Disabled {
			r := &reader{sink: s, program: o.newProgram(script), name: fmt.Sprintf("script %q", script.Name)}
			start(r.name, r.read)
		}
	}
	start("retry dead letters", s.retryDeadLetters)
	start("remove old message IDs", s.expireReceipts)
	wg.Wait()
	if pause, ok := errors.AsType[pauseError](context.Cause(runCtx)); ok {
		return o.Task.Pause(ctx, pause.error)
	}
	return ctx.Err()
}

// awaitPreviousOwnerWrites waits for the previous owner's writes, as recorded in Status.Written, to
// be replicated here. Without the checkpoints among these writes, the messages that the previous
// owner stored would be applied again. After catchUpWaitMax it logs a warning and gives up.
func (s *sink) awaitPreviousOwnerWrites(ctx context.Context) {
	written, err := changevector.Parse(s.status.current.Written)
	if err != nil || len(written) == 0 {
		return
	}
	waitCtx, cancel := context.WithTimeout(ctx, catchUpWaitMax)
	defer cancel()
	if err := s.DB.AwaitKnown(waitCtx, written); err != nil && ctx.Err() == nil {
		s.Logger.Warn("queue sink continues without the last writes of its previous owner", "err", err)
		s.status.update(func() { s.status.current.Written = "" })
	}
}

// awaitPeerWrites waits up to peerWritesWaitMax for the other replicas to connect and deliver their
// writes. A replica that starts at the same time as this node may have stored a batch that it has
// not replicated yet, and that the saved Status.Written does not cover.
func (s *sink) awaitPeerWrites(ctx context.Context) {
	waitCtx, cancel := context.WithTimeout(ctx, peerWritesWaitMax)
	defer cancel()
	for s.Replicas != nil {
		written, complete, changed := s.Replicas.WrittenElsewhere()
		if s.DB.AwaitKnown(waitCtx, written) != nil || complete {
			return
		}
		select {
		case <-changed:
		case <-waitCtx.Done():
			return
		}
	}
}

// runWithRetry repeats work with backoff until it succeeds, ctx is canceled or the task has to
// pause. name identifies the worker in errors and in the status. work calls onProgress whenever it
// has made progress, with the number of messages still waiting at the broker; that clears its
// failure and resets the backoff.
func (s *sink) runWithRetry(ctx context.Context, name string, work func(ctx context.Context, onProgress func(backlog int64)) error) error {
	backoff := retry.Backoff{Min: backoffMin, Max: backoffMax}
	for delay := backoffMin; ; delay = backoff.Next(delay) {
		err := work(ctx, func(backlog int64) {
			delay = backoffMin
			s.status.recordSuccess(name, backlog)
		})
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		_, mustPause := errors.AsType[pauseError](err)
		if err = fmt.Errorf("%s: %w", name, s.Redact(err)); mustPause {
			return pauseError{err}
		}
		if delay == backoffMin {
			s.Logger.Warn("queue sink failed", "err", err)
		}
		s.status.recordFailure(name, err, s.Now().Add(delay))
		if err := retry.Sleep(ctx, delay); err != nil {
			return err
		}
	}
}
