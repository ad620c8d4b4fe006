package etl

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// reader fills batches from the feed and from retries, and renders them.
type reader struct {
	*session
	retries
	guard *quarantine.Guard
	// every feed row up to this etag has been added to a batch, or is of no interest to the
	// transform
	readUpTo int64
	// carriedItem starts the next batch. It is set if the previous batch already had a change of
	// the same document, since a batch may contain each document only once.
	carriedItem *item
	// closed when the loader has finished all batches sent so far; nil before the first batch
	lastBatchDone chan struct{}
	// refusedBytes is the size of the document for which the last batch had no memory, or 0.
	refusedBytes int64
}

// run sends batches to the loader until ctx is done or an error occurs. It returns nil when a
// scheduled run has read everything that existed at its start, and has no retries left. A task
// without a schedule instead waits for more work at the end of the feed, and then starts its next
// batch no sooner than batchIntervalMin after the previous one.
func (r *reader) run(ctx context.Context, batches chan<- *batch) error {
	r.guard = r.options.DB.Guard("ETL " + r.task.Definition.Name + "/" + r.pipe.name)
	lastEtagAtStart, err := r.collectAllRetries()
	if err != nil {
		return err
	}
	for {
		start := time.Now()
		b, err := r.nextBatch(ctx)
		if err != nil {
			return err
		}
		caughtUp := b.caughtUp
		select {
		case batches <- b:
			r.lastBatchDone = b.done
		case <-ctx.Done():
			r.releaseBatch(b)
			return ctx.Err()
		}
		switch {
		case r.isScheduled():
			if r.readUpTo >= lastEtagAtStart && !r.prepareFinalRetries() {
				return nil
			}
		case caughtUp:
			if err := r.awaitWork(ctx); err != nil {
				return err
			}
			_ = retry.Sleep(ctx, batchIntervalMin-time.Since(start))
		}
	}
}

// nextBatch returns a batch of retries if any are due, and otherwise a batch from the feed. The
// batch holds a reservation in the memory budget until it is passed to releaseBatch.
func (r *reader) nextBatch(ctx context.Context) (*batch, error) {
	fill := r.fillFromFeed
	if due, err := r.prepareRetries(ctx); err != nil {
		return nil, err
	} else if due {
		fill = r.fillWithRetries
	}
	batchMemory := feed.NewBatchMemory(r.options.Memory, r.options.DB.Name(), "ETL "+r.task.Definition.Name)
	if err := batchMemory.Await(ctx, r.refusedBytes); err != nil {
		batchMemory.Close()
		return nil, err
	}
	ctx = batchMemory.Context(ctx)
	start := time.Now()
	b, bytesMax := r.newBatch(batchMemory)
	err := fill(ctx, b, bytesMax)
	r.refusedBytes = batchMemory.RefusedBytes()
	if errors.Is(err, backpressure.ErrNoRoom) {
		err = nil
	}
	if toSend, _ := b.split(); err == nil && len(toSend) > 0 {
		b.rendered, err = r.dest.render(ctx, newLoadBatch(toSend))
		// If rendering refuses some items, leave the batch unrendered. The loader renders it again,
		// and finds out which.
		if _, refused := errors.AsType[*load.RefusedError](err); refused {
			b.rendered, err = nil, nil
		}
	}
	if r.recordMemoryAndTransformTime(b, start); err != nil {
		r.releaseBatch(b)
		return nil, err
	}
	return b, nil
}

// fillFromFeed reads the feed in short-lived snapshots until the batch is full, the feed has no
// more rows, or TransformTimeMax has passed. Apart from its limits on items and bytes, a batch is
// full when a document occurs a second time, and when it has enough failures to pause the task.
func (r *reader) fillFromFeed(ctx context.Context, b *batch, bytesMax int) error {
	start, size, seen := time.Now(), r.sizer.get(), map[string]struct{}{}
	take := func(it item) {
		if !it.isExtensionOnly && !r.pipe.loadOptions.Transform.Revisions {
			id := string(docstore.FoldCase(it.change.ID))
			if _, duplicate := seen[id]; duplicate {
				r.carriedItem = &it
				return
			}
			seen[id] = struct{}{}
		}
		b.add(it)
		r.readUpTo = it.etag
	}
	isFull := func() bool {
		return r.carriedItem != nil || len(b.items) >= size || b.memoryBytes() >= bytesMax || b.stats.Failed >= windowSize
	}
	if it := r.carriedItem; it != nil {
		r.carriedItem = nil
		take(*it)
	}
	for !isFull() && !b.caughtUp && time.Since(start) < r.options.Settings.TransformTimeMax {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := r.options.DB.View(func(tx *storage.ReadTx) (err error) {
			b.caughtUp, err = r.readSnapshot(ctx, tx, b, func(it item) bool { take(it); return !isFull() })
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// readSnapshot transforms rows of one snapshot for up to snapshotTimeMax, or until take returns
// false.
func (r *reader) readSnapshot(
	ctx context.Context, tx *storage.ReadTx, b *batch, take func(item) bool,
) (caughtUp bool, err error) {
	start := time.Now()
	for row, err := range r.cursor.Read(b.memory.Meter(tx)) {
		if err != nil {
			return false, err
		}
		it, err := r.transformRow(ctx, tx, row)
		if err != nil || !take(it) || time.Since(start) >= snapshotTimeMax {
			return false, err
		}
	}
	if !r.cursor.CaughtUp() {
		return false, nil
	}
	r.readUpTo, err = r.options.DB.Store().LastEtag(tx)
	return true, err
}

// transformRow runs the script on a row. A script error is recorded in the item rather than
// returned.
func (r *reader) transformRow(ctx context.Context, tx *storage.ReadTx, row *feed.Row) (item, error) {
	result, err := r.applyScript(ctx, tx, row)
	it := item{change: result.Change, etag: row.Etag, bytes: result.Bytes, skip: result.Skip, isExtensionOnly: row.ExtensionChange != nil}
	if scriptErr, ok := errors.AsType[*transform.Error](err); ok && ctx.Err() == nil && !memory.IsBusy(err) {
		it.failure, err = &failure{step: transformStep, message: scriptErr.Message, line: scriptErr.Line}, nil
	}
	if it.skip || it.failure != nil {
		it.change, it.bytes = load.Change{ID: row.ID, Collection: row.Collection, ChangeVector: row.ChangeVector, Deleted: row.Deleted}, 0
	}
	return it, err
}

// applyScript runs the script on a row. A quarantined row fails with a *transform.Error instead.
func (r *reader) applyScript(ctx context.Context, tx *storage.ReadTx, row *feed.Row) (transform.Result, error) {
	err := r.guard.Begin(quarantine.Item{ID: row.ID, Version: row.Etag})
	if errors.Is(err, quarantine.ErrQuarantined) {
		err = &transform.Error{Message: err.Error()}
	}
	if err != nil {
		return transform.Result{}, err
	}
	defer r.guard.Done()
	return r.pipe.transformer.Apply(ctx, r.options.DB, tx, row)
}

// awaitWork blocks until the feed or the dead letters may have something new.
func (r *reader) awaitWork(ctx context.Context) error {
	waitCtx, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop()
	watcher.Go(func() {
		defer stop()
		r.awaitDueRetries(waitCtx)
	})
	if err := r.cursor.Await(waitCtx); waitCtx.Err() == nil {
		return err
	}
	return ctx.Err()
}
