package memory

import "context"

// A Reservation is the part of an Account that one data structure uses. It takes memory from the
// account in steps, and none for its first freeBytes, so Grow is cheap enough to call for each row.
// It belongs to one goroutine, and must not be copied after use. The zero value has no limit.
type Reservation struct {
	account   *Account
	usedBytes int64
	heldBytes int64 // taken from account
}

// NewReservation returns an empty reservation. Its memory returns with Release, or when a is closed.
func (a *Account) NewReservation() Reservation { return Reservation{account: a} }

// Bytes returns the current size of the reservation.
func (r *Reservation) Bytes() int64 { return r.usedBytes }

// Grow adds n bytes, with the rules of Account.Grow.
func (r *Reservation) Grow(ctx context.Context, n int64) error {
	step := r.step(n)
	if err := r.account.Grow(ctx, step); err != nil {
		return err
	}
	r.add(n, step)
	return nil
}

// TryGrow adds n bytes, with the rules of Account.TryGrow.
func (r *Reservation) TryGrow(n int64) error {
	step := r.step(n)
	if err := r.account.TryGrow(step); err != nil {
		return err
	}
	r.add(n, step)
	return nil
}

// ForceGrow adds n bytes, with the rules of Account.ForceGrow.
func (r *Reservation) ForceGrow(n int64) {
	step := r.step(n)
	r.account.ForceGrow(step)
	r.add(n, step)
}

// Resize grows or shrinks the reservation to n bytes.
func (r *Reservation) Resize(ctx context.Context, n int64) error {
	if n > r.usedBytes {
		return r.Grow(ctx, n-r.usedBytes)
	}
	r.Shrink(r.usedBytes - n)
	return nil
}

// Shrink releases n bytes, or all if the reservation has fewer.
func (r *Reservation) Shrink(n int64) {
	r.usedBytes = max(r.usedBytes-n, 0)
	if r.heldBytes > r.usedBytes {
		kept := max(r.usedBytes-freeBytes, 0)
		r.account.Shrink(r.heldBytes - kept)
		r.heldBytes = kept
	}
}

// Release empties the reservation, which can then be used again.
func (r *Reservation) Release() { r.Shrink(r.usedBytes) }

// step returns what the account must give for the reservation to grow by n bytes.
func (r *Reservation) step(n int64) int64 {
	if missing := n - (freeBytes + r.heldBytes - r.usedBytes); missing > 0 {
		return max(missing, freeBytes)
	}
	return 0
}

func (r *Reservation) add(used, held int64) {
	r.usedBytes += used
	r.heldBytes += held
}
