package index

import (
	"sync"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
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
	bytes int // total size of all chunks

	writing    sync.WaitGroup
	err        error // error from writing a chunk; read it only after writing.Wait
	panicValue any   // panic from writing a chunk; read it only after writing.Wait
}

// flushChunkIfFull hands the buffered entries to the writing goroutine if there are enough of them
// for a chunk. It does nothing for a map-reduce index, which reduces once per batch, or for a
// low-priority index, which stays on one CPU.
func (b *batch) flushChunkIfFull() (err error) {
	x, w := b.x, &b.pipeline
	sink, ok := x.sink.(mapSink)
	if !ok || x.plan.isSplit || sink.writer.DocumentCount() <= min(chunkDocuments, x.set.opts.BatchBytesMax/chunkBytesPerDocument) ||
		x.spec.Load().priority() == PriorityLow {
		return nil
	}
	b.timer.lap(StepMap)
	defer b.timer.lap(StepWrite)
	if _, err := w.transaction(x.env); err != nil {
		return err
	}
	w.bytes += sink.writer.Bytes()
	w.chunk = sink.writer.Detach(w.chunk)
	w.writing.Go(func() {
		defer func() { w.panicValue = recover() }()
		w.err = w.chunk.Flush(w.tx)
	})
	return nil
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
