package backpressure

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
)

// An Input accounts for a stream whose items are parsed one at a time, and committed in batches. For
// each item, the decoder calls ReserveJSON, and its caller then calls FinishItem.
//
// A decoder may use a nil Input, which has no limit and does not spill.
type Input struct {
	ctx     context.Context //nolint:containedctx // decoders reserve from within io.Reader.Read
	account *memory.Account
	flush   func() error
	buffers memory.Reservation
	item    Peak
	file    *spill.File // the start of the current item; may be nil

	transfer *memory.Account // has the buffers after DisableRefusals; otherwise nil
}

// NewInput returns an Input for the account of ctx. The caller must close it. Before the Input waits,
// it calls flush, which must commit and release all batches, including the incomplete one.
func NewInput(ctx context.Context, flush func() error) *Input {
	account := memory.FromContext(ctx)
	account.DisableTimeout() // A client cannot simply repeat a stream of which a part is stored.
	return &Input{ctx: ctx, account: account, flush: flush, buffers: account.NewReservation(), item: NewPeak(account)}
}

// DisableRefusals makes a new Input wait in all cases, because a restore must not refuse what the
// database once held. Its buffers then belong to the transfer pool, so that it can wait for work
// memory without holding any.
func (in *Input) DisableRefusals() {
	in.transfer = in.account.OpenSibling(memory.Transfer)
	in.buffers = in.transfer.NewReservation()
}

// Close releases everything but the batches.
func (in *Input) Close() {
	in.DiscardSpilled()
	in.item.Release()
	in.buffers.Release()
	in.transfer.Close()
}

// AdjustBuffers reserves n bytes that outlive the current item, or releases them if n is negative.
// Releasing cannot fail.
func (in *Input) AdjustBuffers(n int64) error {
	if in == nil {
		return nil
	}
	switch {
	case n <= 0:
		in.buffers.Shrink(-n)
	case in.buffers.TryGrow(n) == nil:
	case in.transfer != nil && (in.buffers.Bytes() > 0 || n > in.transfer.BytesMax()):
		in.buffers.ForceGrow(n)
	default:
		if err := in.flush(); err != nil {
			return err
		}
		return in.buffers.Grow(in.ctx, n)
	}
	return nil
}

// ReserveItem raises the memory of the current item to at least n bytes.
func (in *Input) ReserveItem(n int64) error {
	if in == nil || in.item.TryRaise(n) == nil {
		return nil
	}
	if err := in.flush(); err != nil {
		return err
	}
	if in.transfer != nil {
		return in.item.Raise(in.ctx, n)
	}
	return in.item.reservation.Grow(in.ctx, in.item.missingBytes(n))
}

// ReserveJSON reserves the memory for parsing and committing text. If that can never fit, the error
// is a *memory.LimitError.
func (in *Input) ReserveJSON(text []byte) error {
	n := int64(len(text))
	if in == nil || n < measuredBytesMin {
		return in.ReserveItem(itemCopies * n)
	}
	var meter jsondoc.Meter
	meter.Add(text)
	// Some of the copies are compressed, so only those that are certain justify a refusal.
	certainBytes := n + meter.ParseBytes() + meter.DocBytes()
	if certainBytes > in.account.BytesMax() && in.transfer == nil {
		return in.account.Grow(in.ctx, certainBytes)
	}
	return in.ReserveItem(max(certainBytes, itemCopies*meter.DocBytes()))
}

// FinishItem ends the current item, after which its batch needs batchBytes. If it reports false,
// memory is short, and the caller must flush and call AwaitBatch before it reads on.
func (in *Input) FinishItem(batch *Peak, batchBytes int64) bool {
	missing := batch.missingBytes(batchBytes)
	fits := batch.reservation.TryGrow(missing) == nil
	if !fits {
		batch.reservation.ForceGrow(missing)
	}
	in.item.Release()
	return fits
}

// AwaitBatch waits until there is memory for a small batch. If the buffers of waiting streams fill the
// pool, one of them continues without that memory, and commits its items one at a time.
func (in *Input) AwaitBatch(batch *Peak) error {
	if err := batch.reservation.Grow(in.ctx, batch.missingBytes(batchBytesMin)); !memory.IsBusy(err) {
		return err
	}
	return nil
}

// DiscardItem ends the current item, which joins no batch.
func (in *Input) DiscardItem() { in.item.Release() }

// ShouldSpill reports whether the decoder should pass the n buffered bytes of an incomplete item to
// Spill before it reads on. The rest may arrive slowly, or never.
func (in *Input) ShouldSpill(n int) bool {
	return in != nil && (in.file != nil || n >= SpillBytes && in.account.CanSpill())
}

// Spill sets aside the next part of the current item.
func (in *Input) Spill(part []byte) (err error) {
	if in.file == nil {
		if in.file, err = in.account.CreateSpillFile(); err != nil {
			return err
		}
	}
	_, err = in.file.Write(part)
	return err
}

// SpilledBytes returns how much of the current item was set aside.
func (in *Input) SpilledBytes() int {
	if in == nil || in.file == nil {
		return 0
	}
	return int(in.file.Size())
}

// DiscardSpilled drops what was set aside.
func (in *Input) DiscardSpilled() {
	if in != nil {
		_ = in.file.Close() // The next start removes a file that remains.
		in.file = nil
	}
}

// Complete returns the whole item, given the part that was not set aside.
func (in *Input) Complete(rest []byte) ([]byte, error) {
	spilled := in.SpilledBytes()
	if spilled == 0 {
		return rest, nil
	}
	defer in.DiscardSpilled()
	// Allow for the document's index, so that ReserveJSON rarely has to wait while it holds the text.
	if err := in.ReserveItem(2 * itemCopies * int64(spilled+len(rest))); err != nil {
		return nil, err
	}
	text := make([]byte, spilled, spilled+len(rest))
	if n, err := in.file.ReadAt(text, 0); n < spilled {
		return nil, fmt.Errorf("read a temporary file: %w", err)
	}
	return append(text, rest...), nil
}

// Account returns the account of the stream, which may be nil.
func (in *Input) Account() *memory.Account {
	if in == nil {
		return nil
	}
	return in.account
}
