package storage

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// A transaction can write a row that is larger than Options.TxPageBytesMax, and that row must stay
// readable. Frames of at least largeFrameBytes therefore have a limit of their own, and are not cached.

// checkPinLimit returns a *PinLimitError unless n more bytes may be pinned.
func (f *frameCache) checkPinLimit(n int64) error {
	pinned, limit := f.bytes-f.unpinnedBytes-f.largeBytes, f.source.pinnedBytesMax
	if n >= largeFrameBytes {
		pinned, limit = f.largeBytes, f.source.largeBytesMax
	}
	if f.exemption.exceeds(pinned+n, limit) {
		return &PinLimitError{LimitBytes: limit}
	}
	return nil
}

// reserveLarge waits for the memory of a large frame in a read transaction without a Reserver. The
// reader may itself hold the memory that is missing, so it waits as replication does.
func (f *frameCache) reserveLarge(n int64) error {
	if n < largeFrameBytes || f.reserver != nil || !f.mayWait {
		return nil
	}
	if f.account == nil {
		f.account = f.source.account.OpenSibling(memory.Replication)
	}
	ctx, cancel := context.WithTimeout(context.Background(), largeFrameWaitMax)
	defer cancel()
	if f.account.Grow(ctx, n) != nil {
		return f.account.TryGrow(n)
	}
	return nil
}

// freeLarge frees a large frame that is no longer pinned.
func (f *frameCache) freeLarge(fr *frame) {
	delete(f.byPage, fr.no)
	f.bytes -= int64(len(fr.data))
	f.largeBytes -= int64(len(fr.data))
	f.source.memory.free(fr.data)
	f.account.Shrink(f.account.HeldBytes() - f.largeBytes)
}
