package index

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/storage"
)

// An index can be rebuilt from the documents, so small batches become visible without waiting for
// the disk (storage.WriteTx.CommitDeferred). The loop makes them durable together, between
// two batches, once persistDelay has passed. After a crash, the index repeats the batches that were
// lost. See ADR 0150.

// commitTransaction commits the batch's transaction, and defers its durability if that is safe and
// pays off. A batch that changes many pages shares few of them with the next one, and the series
// would only keep more of them in memory. Such a batch is deferred only because a caller may be
// waiting.
func (b *batch) commitTransaction(tx *storage.WriteTx) error {
	x := b.x
	isUrgent := !b.full && !x.pacer.IsDelaying()
	b.isDeferred = (isUrgent || tx.ChangedBytes() <= smallBatchPageBytes) && b.isRepeatable()
	if !b.isDeferred {
		return tx.Commit()
	}
	if x.persistAt.IsZero() {
		x.persistAt = time.Now().Add(persistDelay)
	}
	return tx.CommitDeferred()
}

// isRepeatable reports whether the index could run the batch again after a crash. It could not if
// the batch has consumed tombstones or compare-exchange changes, which may be purged as soon as it
// is visible, or if it causes writes of output documents.
func (b *batch) isRepeatable() bool {
	x := b.x
	hasSameTombstones := func(a, b cursor) bool { return a.tombstoneEtag == b.tombstoneEtag }
	return x.program.kind == entry.Documents && x.program.outputCollection == "" &&
		b.storedExchangeIndex == x.storedExchangeIndex &&
		slices.EqualFunc(b.nextProgress.cursors, x.progress.cursors, hasSameTombstones)
}

// persistIfDue makes the deferred batches durable once the oldest of them has waited long enough.
func (x *Index) persistIfDue() error {
	if x.persistAt.IsZero() || time.Now().Before(x.persistAt) {
		return nil
	}
	x.persistAt = time.Now().Add(persistDelay) // for another attempt after a temporary error
	err := x.env.Persist()
	x.isPersistFailing = err != nil
	if err == nil || x.env.Failed() != nil {
		x.persistAt = time.Time{}
	}
	return err
}

// persistTimer returns a channel that receives when persistIfDue has work, or nil if it has none.
func (x *Index) persistTimer() <-chan time.Time {
	if x.persistAt.IsZero() {
		return nil
	}
	return time.After(time.Until(x.persistAt))
}
