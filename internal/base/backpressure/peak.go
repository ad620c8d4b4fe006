package backpressure

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/retry"
)

// ErrNoRoom reports that the caller must end its snapshot, call Peak.Wait, and read the item again.
var ErrNoRoom = fault.Errorf(fault.Unavailable, "the node has no memory for a large document at the moment")

// A Peak reserves the largest of the amounts that it was asked for since its last Release. Work that
// exceeds the budget is not refused, but runs alone: stored documents must remain deliverable.
// The zero value has no limit.
type Peak struct {
	account      *memory.Account
	reservation  memory.Reservation
	refusedBytes int64
}

// NewPeak returns an empty Peak. The account may be nil.
func NewPeak(account *memory.Account) Peak {
	return Peak{account: account, reservation: account.NewReservation()}
}

// Bytes returns the reserved amount.
func (p *Peak) Bytes() int64 { return p.reservation.Bytes() }

func (p *Peak) missingBytes(n int64) int64 {
	return max(min(n, p.account.BytesMax()/16*peakSixteenths)-p.Bytes(), 0)
}

// TryRaise raises the reservation to at least n bytes, or returns ErrNoRoom.
func (p *Peak) TryRaise(n int64) error {
	if p.reservation.TryGrow(p.missingBytes(n)) != nil {
		p.refusedBytes = n
		return ErrNoRoom
	}
	return nil
}

// Raise raises the reservation to at least n bytes, and waits until ctx ends. The caller must hold no
// snapshot, which could stop the writes that have the memory.
func (p *Peak) Raise(ctx context.Context, n int64) error {
	for {
		err := p.reservation.Grow(ctx, p.missingBytes(n))
		if !memory.IsBusy(err) {
			return err
		}
		p.Release()
		if err := retry.Sleep(ctx, retryPause); err != nil {
			return err
		}
	}
}

// Wait releases the reservation. If TryRaise has failed since the last call, Wait then reserves that
// amount, as Raise does.
func (p *Peak) Wait(ctx context.Context) error {
	n := p.refusedBytes
	p.refusedBytes = 0
	p.Release()
	return p.Raise(ctx, n)
}

// Release returns the memory to the account.
func (p *Peak) Release() { p.reservation.Release() }
