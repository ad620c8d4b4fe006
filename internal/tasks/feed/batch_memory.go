package feed

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// The memory of a large document, as multiples of its size. The batch has its JSON and the form that
// is sent. Reading takes the stored body too, and what a query or a script derives from it.
const (
	deliveryCopies = 2
	readCopies     = 4
)

// BatchMemory is the memory of one batch of a subscription or an ETL task.
//
// A consumer may hold a batch indefinitely, so batches of small documents never wait for each other,
// but get smaller as the delivery pool runs out. A large document waits for room in that pool, and
// then for the work memory to read it. The largest take just over half of the pool, whatever their
// size, so one of them is delivered at a time, and the other batches go on.
//
// Only Close is safe for concurrent use.
type BatchMemory struct {
	deliveryAccount, workAccount *memory.Account
	delivery, work               backpressure.Peak
	grantedBytes                 int64
	refusedBytes                 int64
}

// NewBatchMemory returns the memory of an empty batch, which the caller must close.
func NewBatchMemory(budget *memory.Budget, databaseName, task string) *BatchMemory {
	m := &BatchMemory{
		deliveryAccount: budget.Open(memory.Holder{Kind: memory.Delivery, Database: databaseName, Name: task}),
		workAccount:     budget.Open(memory.Holder{Kind: memory.Job, Database: databaseName, Name: task}),
	}
	m.delivery = backpressure.NewPeak(m.deliveryAccount)
	m.work = backpressure.NewPeak(m.workAccount)
	return m
}

// Await reserves the memory for a document that did not fit into the previous batch; see
// RefusedBytes. It must be called first, and outside of a snapshot.
func (m *BatchMemory) Await(ctx context.Context, bodyBytes int64) error {
	if err := m.delivery.Raise(ctx, deliveryCopies*bodyBytes); err != nil {
		return err
	}
	return m.work.Raise(ctx, readCopies*bodyBytes)
}

// Grant reserves and returns the size of the batch, within the given bounds.
func (m *BatchMemory) Grant(minBytes, maxBytes int) int {
	m.grantedBytes = m.deliveryAccount.GrowBatch(int64(minBytes), int64(maxBytes))
	return int(m.grantedBytes)
}

// Context returns the context in which to fill the batch, so that scripts do not wait for the memory
// of their own document.
func (m *BatchMemory) Context(ctx context.Context) context.Context {
	return memory.NewContext(ctx, m.workAccount)
}

// Meter returns the transaction to pass to a Cursor. At a document that does not fit, the cursor
// returns backpressure.ErrNoRoom, and stays before it.
func (m *BatchMemory) Meter(tx storage.Tx) storage.Tx {
	return &docstore.MeteredTx{Tx: tx, Reserve: m.reserve}
}

func (m *BatchMemory) reserve(bodyBytes int64) error {
	err := m.delivery.TryRaise(deliveryCopies * bodyBytes)
	if err == nil {
		err = m.work.TryRaise(readCopies * bodyBytes)
	}
	if err != nil {
		m.refusedBytes = bodyBytes
	}
	return err
}

// RefusedBytes returns the size of the document that did not fit, or 0.
func (m *BatchMemory) RefusedBytes() int64 { return m.refusedBytes }

// Finish releases all but the memory of the completed batch.
func (m *BatchMemory) Finish(batchBytes int) {
	n := int64(batchBytes)
	if large := m.delivery.Bytes(); large > 0 {
		n = min(n, m.grantedBytes+large)
	}
	held := m.deliveryAccount.HeldBytes()
	m.deliveryAccount.ForceGrow(n - held)
	m.deliveryAccount.Shrink(held - n)
	m.workAccount.Close()
}

// Close releases all memory. It is idempotent, and does nothing if m is nil.
func (m *BatchMemory) Close() {
	if m != nil {
		m.workAccount.Close()
		m.deliveryAccount.Close()
	}
}
