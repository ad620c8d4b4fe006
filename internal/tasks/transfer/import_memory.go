package transfer

import (
	"cmp"
	"context"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// openFile opens the file within the memory of the account in ctx. The caller must close imp.memory.
func (imp *importer) openFile(ctx context.Context, file io.Reader, o dump.ReadOptions) (err error) {
	flush := func() error { return imp.flush(ctx) }
	imp.memory = backpressure.NewInput(ctx, flush)
	imp.batch = imp.newBatch(dump.Mark{})
	o.Memory = imp.memory
	if imp.restore != nil {
		imp.memory.DisableRefusals()
	} else {
		limit := int64(cmp.Or(o.ItemBytesMax, dump.ItemBytesMax))
		o.ItemBytesMax = int(min(limit, imp.memory.Account().BytesMax()/itemShare))
	}
	imp.file, err = dump.Open(&idleReader{file: file, onIdle: flush}, o)
	return err
}

func (imp *importer) newBatch(mark dump.Mark) *batch {
	return &batch{mark: mark, memory: backpressure.NewPeak(imp.memory.Account())}
}

// finishItem moves the memory of the last item to its batch, and submits the batch if it is full. If
// memory is short, it commits all batches and waits.
func (imp *importer) finishItem(ctx context.Context) error {
	n := int64(imp.batch.sizeBytes + imp.contents.pendingBytes)
	if !imp.memory.FinishItem(&imp.batch.memory, n+database.CommitBytes(n)) {
		if err := imp.flush(ctx); err != nil {
			return err
		}
		if err := imp.memory.AwaitBatch(&imp.batch.memory); err != nil {
			return err
		}
	} else if imp.batch.isFull(imp.options.batchSize) {
		if err := imp.submitBatch(ctx); err != nil {
			return err
		}
	}
	return imp.reserveState()
}

// reserveState reserves the memory of what the import remembers about earlier items.
func (imp *importer) reserveState() error {
	const seenIDBytes, setIDBytes, contentBytes = 40, 10, 200
	n := imp.file.StateBytes() + int64(imp.guard.deferredBytes)
	n += int64(len(imp.ids.seen)) * seenIDBytes
	n += int64(imp.excluded.count+imp.guard.listed.count) * setIDBytes
	n += int64(len(imp.contents.stored)) * contentBytes // Only this goroutine changes the map.
	growth := n - imp.stateBytes
	if growth == 0 {
		return nil
	}
	imp.stateBytes = n
	return imp.memory.AdjustBuffers(growth)
}

// flush commits all items that have been read, which releases their memory.
func (imp *importer) flush(ctx context.Context) error {
	if !imp.isWriting {
		return nil
	}
	if len(imp.batch.entries) > 0 || imp.contents.pendingBytes > 0 {
		if err := imp.submitBatch(ctx); err != nil {
			return err
		}
	}
	imp.batch.memory.Release()
	return imp.committer.submit(nil)
}

// idleReader calls onIdle, in another goroutine, while a Read has been blocked for idleAfter. Read
// waits for that call.
type idleReader struct {
	file   io.Reader
	onIdle func() error
	timer  *time.Timer
	result chan error
}

func (r *idleReader) Read(p []byte) (int, error) {
	if r.timer == nil {
		r.result = make(chan error, 1)
		r.timer = time.AfterFunc(idleAfter, func() { r.result <- r.onIdle() })
	} else {
		r.timer.Reset(idleAfter)
	}
	n, err := r.file.Read(p)
	if !r.timer.Stop() {
		err = cmp.Or(<-r.result, err)
	}
	return n, err
}
