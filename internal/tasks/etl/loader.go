package etl

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// deliver settles each item of a batch: it is loaded, it needs nothing, or it has a dead letter.
func (s *session) deliver(ctx context.Context, b *batch) error {
	if len(b.items) == 0 {
		if b.caughtUp {
			s.gotOn()
		}
		return s.advance(0)
	}
	began := time.Now()
	sent, others := b.split()
	if err := s.clearOutdated(ctx, b); err != nil {
		return err
	}
	if err := s.finish(ctx, b, others); err != nil {
		return err
	}
	if err := s.send(ctx, b, sent, b.rendered); err != nil {
		return err
	}
	if b.caughtUp {
		s.gotOn()
	}
	b.stats.Load = time.Since(began)
	s.pace.loaded(len(b.items), b.stats.Load)
	s.withTrace(s.task.Key, s.pipe.name, func(t *trace) {
		t.size, t.batches = s.pace.get(), append(t.batches[max(0, len(t.batches)+1-batchesKept):], b.stats)
	})
	return nil
}

// send loads items, but for those that the destination refuses. If it does not say which they are, halving finds them. Halving also follows a second refusal: a destination
// that names one document at a time would else get the whole batch again for each. rendered may be nil.
func (s *session) send(ctx context.Context, b *batch, items []*item, rendered load.Rendered) error {
	for refusals := 1; len(items) > 0; refusals++ {
		err := s.load(ctx, items, rendered)
		if err == nil {
			return s.loaded(ctx, b, items)
		}
		refused, ok := errors.AsType[*load.RefusedError](err)
		if !ok {
			return err
		}
		rest, err := s.setAside(ctx, b, items, refused)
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

// setAside settles the items of which a refusal tells, and returns those that are still to be sent.
func (s *session) setAside(ctx context.Context, b *batch, items []*item, refused *load.RefusedError) ([]*item, error) {
	wrong, rest := s.blame(items, refused)
	if len(wrong) == 0 {
		return rest, nil
	}
	s.gotOn()
	b.stats.Failed += len(wrong)
	if refused.Loaded { // before a pause could have them sent again
		if err := s.loaded(ctx, b, rest); err != nil {
			return nil, err
		}
		rest = nil
	}
	return rest, s.finish(ctx, b, wrong)
}

// blame gives the refused items their failure.
func (s *session) blame(items []*item, refused *load.RefusedError) (wrong, rest []*item) {
	for i, it := range items {
		why := refused.Changes[i]
		if why == nil && len(items) == 1 {
			why = refused
		}
		if why == nil {
			rest = append(rest, it)
			continue
		}
		it.failure = &failure{step: loadStep, message: s.task.Connection.Redact(why).Error()}
		wrong = append(wrong, it)
	}
	return wrong, rest
}

// load makes one call of Load, with the position that holds once it has succeeded.
func (s *session) load(ctx context.Context, items []*item, rendered load.Rendered) (err error) {
	if rendered == nil {
		if rendered, err = s.link.render(ctx, changesOf(items)); err != nil {
			return err
		}
	}
	// What the destination has must not die with this node, or the next owner would not know it as sent.
	if err := s.cursor.AwaitCopyOf(ctx, items[len(items)-1].etag); err != nil {
		return err
	}
	at := s.checkpointAfter(items)
	if err := s.hold.Confirm(ctx); err != nil {
		return err
	}
	timeout, began := s.loadTimeout(), time.Now()
	err = s.link.load(ctx, timeout, rendered, load.Checkpoint{Term: s.term, Number: s.nextNumber(), Position: at})
	if _, busy := errors.AsType[*load.BusyError](err); busy || err != nil && time.Since(began) > slowLoad {
		s.pace.set(len(items) / 2)
	}
	if err == nil {
		s.confirmed = s.sequence + 1
	}
	return err
}

func (s *session) checkpointAfter(items []*item) string {
	c := checkpoint{Mark: s.standing(s.pipe.name).Mark}
	c.Position, c.Sequence, c.Processed = s.cursor.PositionAfter(etagsOf(items)), s.sequence+1, c.Processed+int64(len(items))
	for _, it := range items {
		if it.retry != "" {
			c.Retried = append(c.Retried, it.retry)
		}
	}
	return jsonOf(c)
}

// loadTimeout leaves the driver the time to tell of its own timeout.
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

// loaded settles items that the destination has.
func (s *session) loaded(ctx context.Context, b *batch, items []*item) error {
	if err := s.deleteProcessed(ctx, items); err != nil {
		return err
	}
	s.gotOn()
	return s.finish(ctx, b, items)
}

// finish stores what has become of items, and only then moves the position past them.
func (s *session) finish(ctx context.Context, b *batch, items []*item) error {
	if len(items) == 0 {
		return nil
	}
	if err := s.record(ctx, b, items); err != nil {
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
	s.cursor.Drop(etagsOf(failed)...)
	s.cursor.Done(etagsOf(done)...)
	s.sequence++
	if err := s.advance(len(done)); err != nil {
		return err
	}
	return s.judge(b)
}
