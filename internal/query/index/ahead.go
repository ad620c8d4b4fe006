package index

import (
	"sync"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// Mapping documents and writing their rows take about the same time. So a large batch opens its transaction early, and a second goroutine writes one part of the rows while the
// next is mapped. It is still one transaction, committed with the progress.

// ahead is what a batch writes before its end.
type ahead struct {
	tx    *storage.WriteTx // nil: nothing so far
	part  *inverted.Writer
	bytes int // of all parts

	writing  sync.WaitGroup
	err      error // of a part; to be read after writing
	panicked any   // likewise
}

// writeAhead hands on what was gathered, if that is enough. Groups are reduced once for a whole batch, and an index with a low priority keeps to one processor.
func (b *batch) writeAhead() (err error) {
	x, a := b.x, &b.ahead
	rows, ok := x.sink.(rowSink)
	if !ok || rows.writer.Documents() <= min(aheadDocuments, x.set.o.BatchBytesMax/aheadDocumentBytes) || x.spec.Load().priority() == PriorityLow {
		return nil
	}
	b.meter.lap(StepMap)
	defer b.meter.lap(StepWrite)
	if _, err := a.transaction(x.env); err != nil {
		return err
	}
	a.bytes += rows.writer.Bytes()
	a.part = rows.writer.Cut(a.part)
	a.writing.Go(func() {
		defer func() { a.panicked = recover() }()
		a.err = a.part.Flush(a.tx)
	})
	return nil
}

// transaction returns that of the batch, when no part is being written in it.
func (a *ahead) transaction(env *storage.Env) (*storage.WriteTx, error) {
	if a.writing.Wait(); a.panicked != nil {
		panic(a.panicked) // in the goroutine of the batch, which may be that of a request
	}
	if a.tx == nil && a.err == nil {
		a.tx, a.err = env.Write()
	}
	return a.tx, a.err
}

// end drops the transaction, unless it was committed.
func (a *ahead) end() {
	if a.writing.Wait(); a.tx != nil {
		a.tx.Rollback()
	}
	a.tx, a.part = nil, nil
}
