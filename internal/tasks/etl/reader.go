package etl

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// reader fills batches, and renders them.
type reader struct {
	*session
	retries
	passed int64         // rows up to this etag are in batches, or need none
	carry  *item         // has ended a batch that had its document already, and begins the next
	last   chan struct{} // closed when the loader is through with all that it was given
}

// run returns nil when a scheduled run has read what was there at its start.
func (r *reader) run(ctx context.Context, batches chan<- *batch) error {
	end, err := r.findRetries()
	if err != nil {
		return err
	}
	for {
		began := time.Now()
		b, err := r.next(ctx)
		if err != nil {
			return err
		}
		caughtUp := b.caughtUp
		select {
		case batches <- b:
			r.last = b.done
		case <-ctx.Done():
			r.release(b)
			return ctx.Err()
		}
		switch {
		case r.isScheduled():
			if r.passed >= end && !r.hasRetriesForRun() {
				return nil
			}
		case caughtUp:
			if err := r.await(ctx); err != nil {
				return err
			}
			_ = retry.Sleep(ctx, gatherTime-time.Since(began))
		}
	}
}

// next returns retries if there are any, else what the feed has.
func (r *reader) next(ctx context.Context) (*batch, error) {
	fill := r.fillFromFeed
	if due, err := r.awaitRetries(ctx); err != nil {
		return nil, err
	} else if due {
		fill = r.fillWithRetries
	}
	began := time.Now()
	b, bytesMax := r.newBatch()
	err := fill(ctx, b, bytesMax)
	if sent, _ := b.split(); err == nil && len(sent) > 0 {
		b.rendered, err = r.link.render(ctx, changesOf(sent))
		if _, refused := errors.AsType[*load.RefusedError](err); refused { // the loader finds out whose fault it is
			b.rendered, err = nil, nil
		}
	}
	if r.seal(b, began); err != nil {
		r.release(b)
		return nil, err
	}
	return b, nil
}

// fillFromFeed reads in short visits until the batch is full, or nothing more waits.
func (r *reader) fillFromFeed(ctx context.Context, b *batch, bytesMax int) error {
	began, size, has := time.Now(), r.pace.get(), map[string]struct{}{}
	take := func(it item) {
		if !it.partial && !r.pipe.target.Transform.Revisions {
			id := string(docstore.Folded(it.change.ID))
			if _, twice := has[id]; twice {
				r.carry = &it
				return
			}
			has[id] = struct{}{}
		}
		b.add(it)
		r.passed = it.etag
	}
	isFull := func() bool {
		return r.carry != nil || len(b.items) >= size || b.memory() >= bytesMax || b.stats.Failed >= windowSize
	}
	if it := r.carry; it != nil {
		r.carry = nil
		take(*it)
	}
	for !isFull() && !b.caughtUp && time.Since(began) < r.o.Settings.TransformTimeMax {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := r.o.DB.View(func(tx *storage.ReadTx) (err error) {
			b.caughtUp, err = r.visit(ctx, tx, func(it item) bool { take(it); return !isFull() })
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// visit transforms rows of one snapshot for some milliseconds, while take wants more.
func (r *reader) visit(ctx context.Context, tx *storage.ReadTx, take func(item) bool) (caughtUp bool, err error) {
	began := time.Now()
	for row, err := range r.cursor.Read(tx) {
		if err != nil {
			return false, err
		}
		it, err := r.itemOf(ctx, tx, row)
		if err != nil || !take(it) || time.Since(began) >= visitMax {
			return false, err
		}
	}
	if !r.cursor.CaughtUp() {
		return false, nil
	}
	r.passed, err = r.o.DB.Store().LastEtag(tx)
	return true, err
}

// itemOf runs the script. What is the fault of the document is no error.
func (r *reader) itemOf(ctx context.Context, tx *storage.ReadTx, row *feed.Row) (item, error) {
	result, err := r.pipe.transformer.Apply(ctx, r.o.DB, tx, row)
	it := item{change: result.Change, etag: row.Etag, bytes: result.Bytes, skip: result.Skip, partial: row.Part != nil}
	if wrong, ok := errors.AsType[*transform.Error](err); ok && ctx.Err() == nil {
		it.failure, err = &failure{step: transformStep, message: wrong.Message, line: wrong.Line}, nil
	}
	if it.skip || it.failure != nil {
		it.change, it.bytes = load.Change{ID: row.ID, Collection: row.Collection, ChangeVector: row.ChangeVector, Deleted: row.Deleted}, 0
	}
	return it, err
}

// await returns when the feed or the dead letters may have something new.
func (r *reader) await(ctx context.Context) error {
	waiting, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop()
	watcher.Go(func() {
		defer stop()
		r.awaitLetters(waiting)
	})
	if err := r.cursor.Await(waiting); waiting.Err() == nil {
		return err
	}
	return ctx.Err()
}
