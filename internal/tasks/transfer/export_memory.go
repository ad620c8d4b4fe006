package transfer

import (
	"context"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// exportMemory accounts for an export, and passes its output to the file. The buffers are held at the
// pace of the client, so they belong to the transfer pool. A large document takes work memory, and
// its output waits in a spool until that memory has been released.
type exportMemory struct {
	file       io.Writer
	transfer   *memory.Account
	spool      *backpressure.Spool
	body       backpressure.Peak
	isParallel bool
}

// open waits for the memory of the buffers, so it must precede the snapshot. The caller must call
// close, even after an error.
func (m *exportMemory) open(ctx context.Context, db *database.DB) error {
	m.transfer = db.Memory().Open(memory.Holder{Kind: memory.Transfer, Database: db.Name(), Name: "export"})
	m.spool = backpressure.NewSpool(m.transfer)
	m.body = backpressure.NewPeak(memory.FromContext(ctx))
	// An export compresses in parallel only if that leaves as much memory for others.
	if m.isParallel = m.transfer.TryGrow(2*exportBufferBytes) == nil; m.isParallel {
		m.transfer.Shrink(exportBufferBytes)
		return nil
	}
	return m.transfer.Grow(ctx, min(serialExportBufferBytes, m.transfer.BytesMax()))
}

// wrap returns the writer that takes the place of file.
func (m *exportMemory) wrap(file io.Writer) io.Writer {
	m.file = file
	if m.isParallel {
		return m
	}
	return dump.SerialOutput{Writer: m}
}

func (m *exportMemory) close() {
	m.body.Release()
	m.spool.Reset()
	m.transfer.Close()
}

// meter returns tx for a scan that can resume after backpressure.ErrNoRoom.
func (m *exportMemory) meter(tx storage.Tx) storage.Tx {
	return &docstore.MeteredTx{Tx: tx, Reserve: func(n int64) error { return m.body.TryRaise(exportCopies * n) }}
}

func (m *exportMemory) Write(p []byte) (int, error) {
	if m.body.Bytes() > 0 {
		return m.spool.Write(p)
	}
	return m.file.Write(p)
}

// finishBatch sends the output of a large document, and waits for the memory of one that did not fit.
func (m *exportMemory) finishBatch(ctx context.Context) error {
	m.body.Release()
	if m.spool.Size() > 0 {
		if _, err := io.Copy(m.file, m.spool.Reader()); err != nil {
			return fmt.Errorf("write the file: %w", err)
		}
		m.spool.Reset()
	}
	return m.body.Wait(ctx)
}
