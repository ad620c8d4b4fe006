package storage

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// A transaction can write a row that is larger than Options.TxPageBytesMax, and that row must stay
// readable. Frames of at least largeFrameBytes therefore have a limit of their own, and are not cached.

// mayPin reports whether a frame of n bytes may be pinned.
func (f *frameCache) mayPin(n int64) bool {
	if n < largeFrameBytes {
		return f.bytes-f.unpinnedBytes-f.largeBytes+n <= f.source.pinnedBytesMax
	}
	isFirst := f.largeBytes == 0 && f.weak.bytes+n <= f.source.extraBytesMax
	return isFirst || f.largeBytes+n <= f.source.pinnedBytesMax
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
	missing := max(f.extraBytes()+n-f.account.HeldBytes(), 0)
	if f.account.Grow(ctx, missing) != nil {
		return f.account.TryGrow(missing)
	}
	return nil
}

// freeLarge frees a large frame that is no longer pinned.
func (f *frameCache) freeLarge(fr *frame) {
	delete(f.byPage, fr.no)
	f.bytes -= int64(len(fr.data))
	f.largeBytes -= int64(len(fr.data))
	f.source.memory.free(fr.data)
	f.account.Shrink(f.account.HeldBytes() - f.extraBytes())
}
