package database

import (
	"context"
	"errors"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/storage"
)

// commitCopies is the number of copies of a document that exist while it is committed: the row, its
// pages and the journal record.
const commitCopies = 3

// CommitBytes returns the memory that committing documents of the given total size takes, in
// addition to the documents themselves. The caller of DB.Do reserves it, because the writer must
// not wait for memory.
func CommitBytes(documentBytes int64) int64 { return commitCopies * documentBytes }

// UploadBytes returns the memory that Uploads takes for a number of contents with the given total
// length, which is negative if it is unknown.
func UploadBytes(lengthBytes int64, contents int) int64 {
	tails := min(int64(contents-1)*uploadPartBytes, uploadBufferBytesMax)
	if lengthBytes >= 0 {
		tails = min(tails, lengthBytes)
	}
	return uploadPartBytes + tails
}

// Memory returns the memory budget of the node, which may be nil.
func (db *DB) Memory() *memory.Budget { return db.options.Memory }

// ReadMemory is a storage.Reserver that uses the account in a context. It holds enough for the largest
// document read so far and one copy of it. It is safe for concurrent use.
type ReadMemory struct {
	ctx context.Context //nolint:containedctx // Reads of storage take no context.

	mu         sync.Mutex // not held while waiting for memory
	valueBytes int64
	pageBytes  int64
}

// NewReadMemory returns a ReadMemory for the account in ctx. The caller must release it.
func NewReadMemory(ctx context.Context) *ReadMemory { return &ReadMemory{ctx: ctx} }

// ReserveValue implements storage.Reserver.
func (m *ReadMemory) ReserveValue(bytes int64) error {
	// A stored document must stay readable, even if a node with more memory has accepted it.
	return m.growTo(&m.valueBytes, min(2*bytes, memory.FromContext(m.ctx).BytesMax()/2))
}

// ReservePages implements storage.Reserver.
func (m *ReadMemory) ReservePages(totalBytes int64) error { return m.growTo(&m.pageBytes, totalBytes) }

func (m *ReadMemory) growTo(heldBytes *int64, bytes int64) error {
	m.mu.Lock()
	missing := max(bytes-*heldBytes, 0)
	m.mu.Unlock()
	if err := memory.FromContext(m.ctx).Grow(m.ctx, missing); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	*heldBytes += missing
	return nil
}

// ReleaseValues releases the memory for documents, which must all be garbage. m may be nil.
func (m *ReadMemory) ReleaseValues() {
	if m != nil {
		m.release(&m.valueBytes)
	}
}

// Release releases all memory, after the transaction has ended. m may be nil, and may be used again.
func (m *ReadMemory) Release() {
	if m != nil {
		m.release(&m.valueBytes)
		m.release(&m.pageBytes)
	}
}

func (m *ReadMemory) release(heldBytes *int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	memory.FromContext(m.ctx).Shrink(*heldBytes)
	*heldBytes = 0
}

// ViewContext is like View, but waits for memory from the account in ctx before it reads a large
// document.
func (db *DB) ViewContext(ctx context.Context, fn func(tx *storage.ReadTx) error) error {
	reserver := NewReadMemory(ctx)
	defer reserver.Release()
	return db.View(func(tx *storage.ReadTx) error {
		tx.SetReserver(reserver)
		return fn(tx)
	})
}

// writeMemory is the storage.Reserver of a queued command. A small command can rewrite a large
// document, for example to list a new attachment, and only the writer finds that out. The writer must
// not wait, so without room the command fails, and its caller waits and submits it again.
type writeMemory struct {
	ctx          context.Context //nolint:containedctx // It belongs to the caller that waits for the command.
	heldBytes    int64
	missingBytes int64 // in the last run of the command
}

// A missingMemoryError tells the caller of a command what to reserve before it submits it again.
type missingMemoryError struct{ bytes int64 }

func (*missingMemoryError) Kind() fault.Kind { return fault.Unavailable }
func (*missingMemoryError) Error() string    { return "the write must wait for memory" }

func (m *writeMemory) ReserveValue(bytes int64) error {
	account := memory.FromContext(m.ctx)
	// What the account already holds counts, because a caller that knows the document has reserved for it.
	missing := min(2*bytes+CommitBytes(bytes), account.EstimateMax()) - account.HeldBytes()
	// A batch that keeps rewriting large documents must not occupy the writer after its client has left.
	if m.ctx.Err() != nil || account.TryGrow(missing) != nil {
		m.missingBytes = max(missing, 1)
		return &missingMemoryError{bytes: missing}
	}
	m.heldBytes += max(missing, 0)
	return nil
}

func (*writeMemory) ReservePages(int64) error { return nil }

func (m *writeMemory) release() {
	if m.heldBytes > 0 {
		memory.FromContext(m.ctx).Shrink(m.heldBytes)
	}
	*m = writeMemory{}
}

// runWithMemory runs the command of p with p.memory as the Reserver of tx.
func (db *DB) runWithMemory(tx *storage.WriteTx, p *pendingCommand) error {
	if p.traits.Has(Committed) {
		return db.runCommand(tx, p.cmd)
	}
	p.memory.missingBytes = 0
	tx.SetReserver(&p.memory)
	err := db.runCommand(tx, p.cmd)
	tx.SetReserver(nil)
	// The command may have taken the error for a fault of one of its documents.
	if p.memory.missingBytes > 0 && !isPanic(err) {
		return &missingMemoryError{bytes: p.memory.missingBytes + p.memory.heldBytes}
	}
	return err
}

// commitOnce is like submit, but waits for the memory that the writer has found missing.
func (db *DB) commitOnce(ctx context.Context, cmd Command) error {
	err := db.submit(ctx, cmd)
	if err == nil {
		return nil
	}
	account := memory.FromContext(ctx)
	for bytes := int64(0); ; {
		missing, ok := errors.AsType[*missingMemoryError](err)
		if !ok {
			return err
		}
		bytes += missing.bytes
		if err := account.Grow(ctx, bytes); err != nil {
			return err
		}
		err = db.submit(ctx, cmd)
		account.Shrink(bytes)
	}
}
