package etl

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// deliver settles every item of a batch: afterwards each item has been loaded, needed no loading,
// or has a dead letter.
func (s *session) deliver(ctx context.Context, b *batch) error {
	if len(b.items) == 0 {
		if b.caughtUp {
			s.recordSuccess()
		}
		return s.advance(0)
	}
	start := time.Now()
	toSend, others := b.split()
	if err := s.removeOutdatedDeadLetters(ctx, b); err != nil {
		return err
	}
	if err := s.settle(ctx, b, others); err != nil {
		return err
	}
	if err := s.send(ctx, b, toSend, b.rendered); err != nil {
		return err
	}
	if b.caughtUp {
		s.recordSuccess()
	}
	b.stats.Load = time.Since(start)
	s.sizer.observeLoad(len(b.items), b.stats.Load)
	s.withTransformState(s.task.Key, s.pipe.name, func(t *transformState) {
		t.batchSize, t.batches = s.sizer.get(), append(t.batches[max(0, len(t.batches)+1-recentBatchesMax):], b.stats)
	})
	return nil
}

// send loads items, and turns the items that the destination refuses into dead letters. If the
// destination does not identify the refused items, send finds them by bisection. It also bisects
// after a second refusal, because a destination that names one document at a time would otherwise
// receive the whole batch again for each document. rendered is the rendered form of items, or nil.
func (s *session) send(ctx context.Context, b *batch, items []*item, rendered load.Rendered) error {
	for refusals := 1; len(items) > 0; refusals++ {
		err := s.load(ctx, items, rendered)
		if err == nil {
			return s.settleLoaded(ctx, b, items)
		}
		refused, ok := errors.AsType[*load.RefusedError](err)
		if !ok {
			return err
		}
		rest, err := s.settleRefused(ctx, b, items, refused)
		if err != nil {
			return err
		}
		if half := len(rest) / 2; len(rest) == len(items) || refusals > 1 {
			if err := s.send(ctx, b, rest[:half], nil); err != nil {
				return err
			}
			rest, refusals = rest[half:], 0
		}
		items, rendered = rest, nil
	}
	return nil
}

// settleRefused settles the items that a refusal identifies, and returns the items that remain to
// be sent. Such a refusal shows that the destination is working, so it also ends the worker's
// backoff (recordSuccess).
func (s *session) settleRefused(ctx context.Context, b *batch, items []*item, refused *load.RefusedError) ([]*item, error) {
	failed, rest := s.markRefused(items, refused)
	if len(failed) == 0 {
		return rest, nil
	}
	s.recordSuccess()
	b.stats.Failed += len(failed)
	// Settle the loaded items first: the failures may pause the task, and unsettled items would be
	// sent again.
	if refused.OthersLoaded {
		if err := s.settleLoaded(ctx, b, rest); err != nil {
			return nil, err
		}
		rest = nil
	}
	return rest, s.settle(ctx, b, failed)
}

// markRefused sets the failure of each refused item, and returns those items and the rest. If items
// has only one element, that item counts as refused even if the error does not name it.
func (s *session) markRefused(items []*item, refused *load.RefusedError) (failed, rest []*item) {
	for i, it := range items {
		cause := refused.Changes[i]
		if cause == nil && len(items) == 1 {
			cause = refused
		}
		if cause == nil {
			rest = append(rest, it)
			continue
		}
		it.failure = &failure{step: loadStep, message: s.task.Connection.Redact(cause).Error()}
		failed = append(failed, it)
	}
	return failed, rest
}

// load calls Destination.Load once, with the checkpoint that applies if the call succeeds. If the
// destination is busy, or fails after a long time, load halves the size of the following batches.
func (s *session) load(ctx context.Context, items []*item, rendered load.Rendered) (err error) {
	if rendered == nil {
		if rendered, err = s.dest.render(ctx, newLoadBatch(items)); err != nil {
			return err
		}
	}
	// Wait until another replica has these versions. If they were lost with this node, the next
	// owner would not know that the destination has them.
	if err := s.cursor.AwaitReplicationUpTo(ctx, items[len(items)-1].etag); err != nil {
		return err
	}
	encodedCheckpoint := s.encodeCheckpoint(items)
	if err := s.ownership.Confirm(ctx); err != nil {
		return err
	}
	timeout, start := s.loadTimeout(), time.Now()
	err = s.dest.load(ctx, timeout, rendered, load.Checkpoint{Term: s.term, Number: s.nextLoadNumber(), Position: encodedCheckpoint})
	if _, busy := errors.AsType[*load.BusyError](err); busy || err != nil && time.Since(start) > slowLoadTime {
		s.sizer.set(len(items) / 2)
	}
	if err == nil {
		s.confirmedSequence = s.sequence + 1
	}
	return err
}

// encodeCheckpoint returns the JSON of the checkpoint that the destination stores together with
// items. It is sent as load.Checkpoint.Position, and describes the progress as it will be once
// items are loaded.
func (s *session) encodeCheckpoint(items []*item) string {
	c := checkpoint{Mark: s.transformProgress(s.pipe.name).Mark}
	c.Position, c.Sequence, c.Processed = s.cursor.PositionAfter(openEtags(items)), s.sequence+1, c.Processed+int64(len(items))
	for _, it := range items {
		if it.retryFingerprint != "" {
			c.Retried = append(c.Retried, it.retryFingerprint)
		}
	}
	return marshalString(c)
}

// loadTimeout returns the timeout of a load. It is long enough for the driver to report its own
// timeout first.
func (s *session) loadTimeout() time.Duration {
	timeout := loadTimeout
	if s.isScheduled() {
		timeout = fileTimeout
	}
	for _, seconds := range []*int{s.task.Definition.LoadRequestTimeoutInSec, s.task.Definition.CommandTimeout} {
		if seconds != nil {
			timeout = max(timeout, 2*time.Duration(*seconds)*time.Second)
		}
	}
	return timeout
}

// settleLoaded settles items that the destination has accepted.
func (s *session) settleLoaded(ctx context.Context, b *batch, items []*item) error {
	if err := s.deleteProcessed(ctx, items); err != nil {
		return err
	}
	s.recordSuccess()
	return s.settle(ctx, b, items)
}

// settle stores the outcome of items, and only then moves the position past them. It closes a
// failed item with Cursor.Drop rather than Done, so that other replicas skip the item only once its
// dead letter has been replicated. It returns a *tooManyFailuresError if the task should pause.
func (s *session) settle(ctx context.Context, b *batch, items []*item) error {
	if len(items) == 0 {
		return nil
	}
	if err := s.recordDeadLetters(ctx, b, items); err != nil {
		return err
	}
	var done, failed []*item
	for _, it := range items {
		if it.isSettled = true; it.failure != nil {
			failed = append(failed, it)
		} else {
			done = append(done, it)
		}
	}
	s.cursor.Drop(openEtags(failed)...)
	s.cursor.Done(openEtags(done)...)
	s.sequence++
	if err := s.advance(len(done)); err != nil {
		return err
	}
	return s.checkFailures(b)
}
