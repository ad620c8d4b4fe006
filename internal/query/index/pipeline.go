package index

import (
	"context"
	"sync"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// Mapping documents and writing their entries take about the same time. A large batch therefore
// opens its write transaction early, and a second goroutine writes one chunk of entries while the
// next chunk is being mapped. There is still only one transaction, which is committed together with
// the progress.

// pipelinedWriter holds the state of the writes that a batch makes before its commit.
type pipelinedWriter struct {
	tx *storage.WriteTx // nil until the first write
	// chunk holds the entries that the second goroutine is writing, or wrote last.
	chunk *inverted.Writer
	// reduced receives the statistics and failures of the chunks of a map-reduce index. It may be nil.
	reduced *batch
	bytes   int // total size of all chunks

	writing    sync.WaitGroup
	err        error // error from writing a chunk; read it only after writing.Wait
	panicValue any   // panic from writing a chunk; read it only after writing.Wait
}

// flushChunkIfFull hands the buffered entries to the writing goroutine if there are enough of them
// for a chunk. It does nothing for a low-priority index, which stays on one CPU.
func (b *batch) flushChunkIfFull(ctx context.Context) error {
	x, w := b.x, &b.pipeline
	if !x.sink.hasChunk(x.set.opts.BatchBytesMax) || x.plan.isSplit || x.spec.Load().priority() == PriorityLow {
		return nil
	}
	b.timer.lap(StepMap)
	defer b.timer.lap(StepWrite)
	if _, err := w.transaction(x.env); err != nil {
		return err
	}
	w.bytes += x.sink.bytes()
	write, err := x.sink.detachChunk(ctx, b)
	if err != nil {
		return err
	}
	w.writing.Go(func() {
		defer func() { w.panicValue = recover() }()
		w.err = write(w.tx)
	})
	return nil
}

func (s mapSink) hasChunk(batchBytesMax int) bool {
	return s.writer.DocumentCount() > min(chunkDocuments, batchBytesMax/chunkBytesPerDocument)
}

func (s mapSink) detachChunk(_ context.Context, b *batch) (func(*storage.WriteTx) error, error) {
	b.pipeline.chunk = s.writer.Detach(b.pipeline.chunk)
	return b.pipeline.chunk.Flush, nil
}

// hasChunk excludes the rows of a very large item, of which two must not be in memory together.
func (s *reduceSink) hasChunk(batchBytesMax int) bool {
	return s.bytes() >= batchBytesMax/reduceChunksPerBatch && s.bytes() <= batchBytesMax/2 &&
		s.groups.Buffer().RowsPerGroup() >= chunkRowsPerGroupMin
}

func (s *reduceSink) detachChunk(ctx context.Context, b *batch) (func(*storage.WriteTx) error, error) {
	x, w := b.x, &b.pipeline
	if s.chunk == nil { // A compiled reduce belongs to one goroutine.
		p, err := x.set.compile(x.builtSpec())
		if err != nil {
			return nil, err
		}
		s.chunk = p.newGroupWriter()
		s.chunk.UseMeter(x.meter)
	}
	if w.reduced == nil {
		w.reduced = x.newBatch()
	}
	if err := x.meter.Cover(pacing.Copies, int64(s.bytes())); err != nil {
		return nil, err
	}
	s.groups.Buffer().MoveTo(s.chunk.Buffer())
	return func(tx *storage.WriteTx) error { return s.flushGroups(ctx, tx, w.reduced, s.chunk) }, nil
}

// addReducedChunks adds the outcome of the chunks to b. None may be in progress.
func (b *batch) addReducedChunks() {
	if chunks := b.pipeline.reduced; chunks != nil {
		b.stats.Groups += chunks.stats.Groups
		b.stats.FailedGroups += chunks.stats.FailedGroups
		b.nextProgress.groups.attempts += chunks.nextProgress.groups.attempts
		b.nextProgress.groups.failures += chunks.nextProgress.groups.failures
		b.failures = append(b.failures, chunks.failures...)
		b.failures = b.failures[max(0, len(b.failures)-storedFailuresMax):]
	}
}

// transaction waits until no chunk is being written and returns the batch's transaction, opening it
// if necessary.
func (w *pipelinedWriter) transaction(env *storage.Env) (*storage.WriteTx, error) {
	if w.writing.Wait(); w.panicValue != nil {
		// Re-panic in the batch's goroutine. A point-in-time build runs its batches in the
		// goroutine of a request, where the panic then fails only the request and not the process.
		panic(w.panicValue)
	}
	if w.tx == nil && w.err == nil {
		w.tx, w.err = env.Write()
	}
	return w.tx, w.err
}

// rollback discards the transaction unless it was committed.
func (w *pipelinedWriter) rollback() {
	if w.writing.Wait(); w.tx != nil {
		w.tx.Rollback()
	}
	w.tx, w.chunk = nil, nil
}
