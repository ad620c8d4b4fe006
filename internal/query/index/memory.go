package index

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
)

// An index has two accounts of the node's memory budget. Its batches reserve from the work account,
// through a pacing.Meter. Its columns, and the buffers that it retains between batches, belong to
// the cache account.

func (x *Index) openAccounts() {
	holder := memory.Holder{Kind: memory.Job, Database: x.set.opts.Database, Name: "index " + x.Name()}
	x.workMemory = x.set.opts.Memory.Open(holder)
	x.workMemory.RefuseWhenAlone()
	holder.Kind = memory.Cache
	x.cacheMemory = x.set.opts.Memory.Open(holder)
	x.meter = pacing.NewMeter(x.workMemory)
}

// waitForMemory waits until the next batch may run. An index that waits for a slot holds no work
// memory, so the two waits cannot deadlock.
func (x *Index) waitForMemory(ctx context.Context) {
	x.account.WaitForSlot(ctx, x.pacer)
	if !x.meter.Wait(ctx, x.wantedBytes) && ctx.Err() == nil {
		x.plan.lacksHeadroom = true
	}
	x.wantedBytes, x.keepsMemory = 0, false
}

// limitMemory releases the buffers of the index after b, if the indexes together retain too much.
// The memory of extraFlushBytes does not count, because it has a limit of its own.
func (x *Index) limitMemory(b *batch) error {
	extraBytes := x.extraFlushBytes()
	x.env.SetExtraFlushBytes(extraBytes)
	x.sinkPeakBytes = max(x.sinkPeakBytes, b.stats.Bytes, x.meter.Bytes(pacing.Changes)/slotMemoryFactor)
	retainedBytes := max(0, x.env.BufferBytes()-extraMemoryFactor*extraBytes) + slotMemoryFactor*x.sinkPeakBytes

	// If a similar batch follows at once, the buffers remain a part of its reservation.
	if neededBytes := x.meter.NeededBytes(); b.full && b.itemCount > 1 && neededBytes <= x.workMemory.BytesMax()/2 {
		x.wantedBytes = neededBytes
		x.keepsMemory = !x.account.NeedsSlot() && !x.isThrottled() && !x.workMemory.IsContended()
	}
	cachedBytes := retainedBytes
	if x.keepsMemory {
		cachedBytes -= x.wantedBytes
	}
	if x.account.Retain(retainedBytes, len(x.set.list.Load().all)) && x.setCachedBytes(cachedBytes) {
		return nil
	}
	return x.releaseBuffers()
}

// setCachedBytes charges the retained buffers to the cache account, and reports whether they fit.
func (x *Index) setCachedBytes(n int64) bool {
	n = max(0, n-uncachedBytes)
	if x.cacheMemory.TryGrow(n-x.cachedBytes) != nil {
		return false
	}
	x.cacheMemory.Shrink(x.cachedBytes - n)
	x.cachedBytes = n
	return true
}

// releaseBuffers frees the unflushed pages, and replaces the sink.
func (x *Index) releaseBuffers() error {
	x.account.Retain(0, 1)
	x.setCachedBytes(0)
	x.sinkPeakBytes = 0
	if err := x.resetSink(); err != nil {
		return err
	}
	x.env.Trim() // The flush makes copies of its own.
	defer x.env.Trim()
	return x.env.Flush()
}

// idleTimer returns a channel that receives when an idle index should leave the cache to others, or
// nil if it has no buffers there.
func (x *Index) idleTimer() <-chan time.Time {
	if x.cachedBytes == 0 || x.cacheMemory == nil {
		return nil
	}
	return time.After(releaseBuffersAfter)
}

// releaseMaps frees the buffers of the maps after a large item, to which they also still refer.
func (b *batch) releaseMaps() {
	x := b.x
	if x.meter.Bytes(pacing.Item) > retainedBytesMax {
		x.program.releaseMaps()
		x.mapCtx.release()
		b.entries = nil
		x.meter.Forget(pacing.Item)
	}
	x.meter.Forget(pacing.Shape)
	x.meter.Forget(pacing.Reads)
}

// extraFlushBytes returns the amount of unflushed pages that the index may have on top of
// flushAboveBytes. Each write changes pages all over an index, and a flush writes a page once
// however often it has changed. The indexes therefore share StorageOptions.FlushAboveBytes, in
// proportion to their sizes. See ADR 0154.
func (x *Index) extraFlushBytes() int64 {
	if x.set.opts.Encryption != nil {
		return 0 // Decrypted pages take locked memory, whose quota may be small.
	}
	share := x.account.Share(x.set.opts.Storage.FlushAboveBytes, x.env.UsedBytes())
	return max(0, share-flushAboveBytes)
}
