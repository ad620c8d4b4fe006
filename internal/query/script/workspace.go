package script

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// A Workspace accounts for the memory of work that runs scripts. A script must not wait for memory,
// because it holds a runtime and has a time limit. Use therefore fails instead, and the caller rewinds
// the Workspace, calls Wait, and repeats the work. A Workspace belongs to one goroutine at a time. Its
// zero value has no limit.
type Workspace struct {
	account     *memory.Account
	reserved    memory.Reservation // at least usedBytes
	usedBytes   int64
	wantedBytes int64 // the total that was last refused
	waitedBytes int64 // the total that Wait last obtained
}

// NewWorkspace returns an empty Workspace that reserves from a.
func NewWorkspace(a *memory.Account) Workspace {
	return Workspace{account: a, reserved: a.NewReservation()}
}

// UsedBytes returns the memory that is in use.
func (w *Workspace) UsedBytes() int64 { return w.usedBytes }

// AvailableBytes returns how much more can be used before the account reaches its limit.
func (w *Workspace) AvailableBytes() int64 {
	const marginBytes = 256 << 10 // for the steps in which reservations grow
	return max(w.account.BytesMax()-w.account.HeldBytes()-marginBytes, 0) + min(w.reserved.Bytes(), w.account.HeldBytes()) - w.usedBytes
}

// Use takes n more bytes, with the errors of memory.Account.TryGrow. It does nothing if w is nil.
func (w *Workspace) Use(n int64) error {
	if w == nil {
		return nil
	}
	if missing := w.usedBytes + n - w.reserved.Bytes(); missing > 0 {
		err := w.reserved.TryGrow(missing)
		if err == nil && missing < n { // The unused part of the reservation is about to be allocated too.
			err = w.account.TryHeadroom(n)
		}
		if err != nil {
			if memory.IsBusy(err) {
				w.wantedBytes = w.usedBytes + n
			}
			return err
		}
	}
	memory.CollectBefore(n) // Memory that was already reserved may hold garbage.
	w.usedBytes += n
	return nil
}

// UseBriefly is like Use for memory that is garbage before the next call.
func (w *Workspace) UseBriefly(n int64) error {
	err := w.Use(n)
	if w != nil && err == nil {
		w.usedBytes -= n
	}
	return err
}

// UseOrWait is like Use for a caller that can wait.
func (w *Workspace) UseOrWait(ctx context.Context, n int64) error {
	if err := w.reserved.Grow(ctx, max(w.usedBytes+n-w.reserved.Bytes(), 0)); err != nil {
		return err
	}
	w.usedBytes += n
	return nil
}

// Rewind records that at most usedBytes are still in use. The rest stays reserved until Trim.
func (w *Workspace) Rewind(usedBytes int64) { w.usedBytes = min(w.usedBytes, usedBytes) }

// Trim returns the memory that is not in use to the account.
func (w *Workspace) Trim() { w.reserved.Shrink(w.reserved.Bytes() - w.usedBytes) }

// Release returns all memory to the account.
func (w *Workspace) Release() {
	w.Rewind(0)
	w.Trim()
}

// IsShort reports whether Use has returned a *memory.BusyError since the last Wait.
func (w *Workspace) IsShort() bool { return w.wantedBytes > 0 }

// Wait waits for the memory that Use was refused, and meanwhile holds only what is in use. If the work
// has outgrown the last wait, Wait asks for at least twice as much, so work is repeated only a few times.
func (w *Workspace) Wait(ctx context.Context) error {
	w.Trim()
	total := w.wantedBytes
	if total > w.waitedBytes {
		total = max(total, min(2*w.waitedBytes, w.usedBytes+w.AvailableBytes()))
	}
	w.wantedBytes, w.waitedBytes = 0, total
	return w.reserved.Grow(ctx, max(total-w.usedBytes, 0))
}

// Retry calls attempt with an empty Workspace, until it no longer fails for memory that others hold.
func (w *Workspace) Retry(ctx context.Context, attempt func() error) error {
	for {
		w.Rewind(0)
		if err := attempt(); !w.IsShort() || !memory.IsBusy(err) {
			return err
		}
		w.Rewind(0)
		if err := w.Wait(ctx); err != nil {
			return err
		}
	}
}

// reserve accounts for the output, and for n bytes that are about to be appended to it.
func (p *printer) reserve(n int) error {
	const stepBytes = 4 << 10
	grown := len(p.out) + n - p.reservedBytes
	if grown < stepBytes {
		return nil
	}
	p.reservedBytes += grown
	if err := p.rn.sampleMemory(); err != nil {
		return err
	}
	return p.rn.useMemory(2 * grown) // The output is copied when it grows, and by its consumer.
}
