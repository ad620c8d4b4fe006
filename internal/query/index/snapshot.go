package index

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// Snapshot is a consistent view of an index. The caller must close it.
type Snapshot struct {
	Name string // name of the index
	// IndexedAt is the time of the last batch that was committed, or zero.
	IndexedAt time.Time
	Reader    *inverted.Reader
	Etag      int64 // changes whenever the entries may have changed or the index was replaced

	index       *Index
	tx          *storage.ReadTx
	progress    *progress
	indexedEtag int64 // all changes up to at least this etag are indexed; 0 if unknown
	groups      reduce.View
	rowCount    int // includes the rows that Reader hides during a bulk build
}

// OpenSnapshot opens a snapshot of the index. Open it before the snapshot of the documents, so that
// the index is never ahead of them and IsStale misses no change.
//
// The error is a *TooManyFailuresError, a *FaultyError or a *RemovedError.
func (x *Index) OpenSnapshot() (*Snapshot, error) {
	x.waitForPostponedBatch()
	status, _ := x.currentStatus()
	switch {
	case status.err != nil:
		return nil, status.err
	case status.closed:
		return nil, &RemovedError{Name: x.Name()}
	}
	x.recordQuery()
	sn, err := x.openSnapshot()
	if _, closed := errors.AsType[*storage.ClosedError](err); closed { // since the check above
		return nil, &RemovedError{Name: x.Name()}
	}
	if err == nil {
		sn.indexedEtag = status.indexedEtag // read before the snapshot was opened, so it is a lower bound
	}
	return sn, err
}

// waitForPostponedBatch hides from a query that the index was allowed to lag while nothing read it.
func (x *Index) waitForPostponedBatch() {
	_, changed := x.currentStatus()
	if !x.pacer.ShortenDelay() {
		return
	}
	x.wake()
	select {
	case <-changed:
	case <-x.stopped:
	case <-time.After(catchUpWaitMax):
	}
}

// IsMapReduce reports whether the entries are reduce results. The IDs of hits then name groups
// rather than documents.
func (sn *Snapshot) IsMapReduce() bool { return sn.index.program.newGroupWriter != nil }

// IndexesExtensions reports whether the entries come directly from counters or time series, without
// a reduce. A document then has one hit for each entry of each of its counters or segments.
func (sn *Snapshot) IndexesExtensions() bool {
	return sn.index.program.kind != entry.Documents && !sn.IsMapReduce()
}

// Fields returns the names of all fields that entries can have, against which the caller can check
// the fields of a query. It returns nil if the index has dynamic fields, and also for an
// auto-index, which needs no such check because it was chosen for the fields of the query.
func (sn *Snapshot) Fields() []string {
	if p := sn.index.program; !p.hasDynamicFields && sn.index.spec.Load().static != nil {
		return p.fields
	}
	return nil
}

// DecimalFields returns the fields that a C# map casts to decimal, unless the index has a reduce.
func (sn *Snapshot) DecimalFields() []string { return sn.index.program.decimalFields }

// ResultFinder returns a function that looks up the reduce result for the ID of a hit. The result
// is an object with all fields of the entry; it points into a page and is valid until Close. The
// function is not safe for concurrent use, and its error is a *reduce.CorruptError.
func (sn *Snapshot) ResultFinder() func(id string) (result jsondoc.Doc, found bool, err error) {
	find := sn.groups.ResultFinder()
	return func(id string) (jsondoc.Doc, bool, error) {
		group, i, ok := reduce.ParseOutputName(id)
		if !ok {
			return nil, false, nil
		}
		result, _, err := find(group)
		if err != nil || i >= reduce.CountOutputs(result) {
			return nil, false, err
		}
		return reduce.Output(result, i), true, nil
	}
}

// GroupCounts returns the number of groups and the number of documents that contribute to them.
func (sn *Snapshot) GroupCounts() (groups, documents int) {
	return sn.groups.GroupCount(), sn.groups.DocumentCount()
}

// Inspector returns a tool that shows how reduce results derive from documents. It is valid until
// Close.
func (sn *Snapshot) Inspector() *reduce.Inspector {
	return &reduce.Inspector{View: sn.groups, Totals: sn.index.program.totals}
}

// Close releases the snapshot and invalidates everything that was read from it.
func (sn *Snapshot) Close() { sn.tx.Close() }

// IsStale reports whether documentsTx, a snapshot of the database, contains changes that the index
// has not processed. documentsTx must have been opened after the index snapshot.
func (sn *Snapshot) IsStale(documentsTx storage.Tx) (bool, error) {
	if tree, ok := sn.tx.Tree(remapTree); ok && tree.Entries() > 0 || sn.progress.isBulkBuild {
		return true, nil
	}
	if sn.index.program.readsCompareExchange {
		if seen, err := getExchangeIndex(sn.tx); err != nil || seen < sn.index.set.opts.CompareExchange.LastChange() {
			return true, err
		}
	}
	store := sn.index.set.store
	if last, err := store.LastEtag(documentsTx); err != nil || last <= sn.indexedEtag {
		return false, err
	}
	for _, s := range sn.index.program.sources {
		if !sn.progress.follows(s.Collection, false) {
			if more, err := store.ChangeFeed().HasChangesSince(documentsTx, s.Collection, 0, 0); more || err != nil {
				return more, err
			}
		}
	}
	if sn.index.program.kind != entry.Documents {
		if more, err := sn.index.hasExtensionChangesAfter(documentsTx, sn.progress.extensionEtag); more || err != nil {
			return more, err
		}
	}
	for _, c := range sn.progress.cursors {
		if more, err := store.ChangeFeed().HasChangesSince(documentsTx, c.collection, c.documentEtag, c.tombstoneEtag); more || err != nil {
			return more, err
		}
	}
	return false, nil
}

// Wait blocks until the index has processed everything that was written before the call. Later
// writes do not prolong the wait. It returns the errors of ctx and of OpenSnapshot.
func (x *Index) Wait(ctx context.Context) error {
	var last int64
	err := x.set.opts.Documents.View(func(tx *storage.ReadTx) (err error) {
		last, err = x.set.store.LastEtag(tx)
		return err
	})
	if err != nil {
		return err
	}
	return x.waitFor(ctx, last, x.currentExchangeIndex())
}

// currentExchangeIndex returns the Raft index of the last compare-exchange change, or 0 if the maps
// read no such values.
func (x *Index) currentExchangeIndex() uint64 {
	if !x.program.readsCompareExchange {
		return 0
	}
	return x.set.opts.CompareExchange.LastChange()
}

// waitFor blocks until the index has processed the writes up to etag and the compare-exchange
// changes up to exchangeIndex.
func (x *Index) waitFor(ctx context.Context, etag int64, exchangeIndex uint64) error {
	x.isAwaited.Store(true)
	x.wake() // Writes to other collections do not wake the loop, so wake it here to advance indexedEtag past them.
	for {
		status, changed := x.currentStatus()
		switch {
		case status.err != nil:
			return status.err
		case status.closed:
			return &RemovedError{Name: x.Name()}
		case status.indexedEtag >= etag && status.indexedExchangeIndex >= exchangeIndex:
			return nil
		}
		x.pacer.SkipDelay()
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// recordQuery records the time of the latest query.
func (x *Index) recordQuery() {
	now := x.set.opts.Now().UnixNano()
	x.queriedAt.Store(now)
	x.set.queriedAt.Store(now)
}
