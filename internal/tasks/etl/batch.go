package etl

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// batch is a group of documents passed from the reader to the loader. The reader also passes empty
// batches, so that the loader advances the position and learns that the reader has caught up.
type batch struct {
	items    []item
	rendered load.Rendered // the items to send, rendered; nil if the loader must render them
	caughtUp bool          // the feed had no more rows
	stats    BatchStats
	spans    trace.Batch
	memory   *feed.BatchMemory
	done     chan struct{} // closed when the loader has finished with the batch

	// Used only by the loader.
	itemsAddedToWindow int // number of leading items that checkFailures has already added to worker.window
	// hasNewDeadLetters is set once a document of the batch that had no dead letter has been given
	// one.
	hasNewDeadLetters bool
}

// item is a feed row, or a dead letter that is being retried, with the script's output for it.
type item struct {
	change load.Change // has the ID and change vector even if there is nothing to send
	etag   int64       // etag on this replica
	// bytes is the approximate number of bytes to send, including attachments.
	bytes int
	// skip is set if the item has nothing to send.
	skip            bool
	isExtensionOnly bool // the change is to counters or time series only, not to the document
	// retryFingerprint identifies the dead letter that this item retries (see fingerprint). It is
	// empty for an item that comes from the feed. The feed.Cursor tracks such an item as an open
	// row, one that its position must not cover yet, until the item is settled. It does not track
	// retries.
	retryFingerprint string
	retryKey         deadletter.Key // key of the retried dead letter
	failure          *failure
	span             *trace.Span // nil unless the commit was sampled

	isSettled     bool
	hadDeadLetter bool // the document already had a dead letter
}

// omitsSeries reports whether the item omits part of its document's time series, because their
// entries are sent as separate changes.
func (it *item) omitsSeries() bool {
	return slices.ContainsFunc(it.change.Rows, func(row load.Row) bool {
		return slices.ContainsFunc(row.Series, func(s load.Series) bool { return s.Backfill != nil })
	})
}

// failure is the reason why a document becomes a dead letter.
type failure struct {
	step    string
	message string
	line    int
}

// The steps at which a document can fail.
const (
	transformStep = "Transform"
	loadStep      = "Load"
)

func (b *batch) add(it item) {
	if !it.skip {
		it.span = b.spans.Add(it.etag)
		it.change.Traceparent = it.span.Context().Traceparent()
	}
	b.items = append(b.items, it)
	b.stats.Documents++
	b.stats.Rows += len(it.change.Rows)
	b.stats.Bytes += it.bytes
	if it.failure != nil {
		b.stats.Failed++
	}
}

// memoryBytes estimates the size of the batch before it is rendered.
func (b *batch) memoryBytes() int { return b.stats.Bytes + len(b.items)*itemOverheadBytes }

// split returns the items to send to the destination, and the skipped or failed ones.
func (b *batch) split() (toSend, others []*item) {
	for i := range b.items {
		if it := &b.items[i]; it.skip || it.failure != nil {
			others = append(others, it)
		} else {
			toSend = append(toSend, it)
		}
	}
	return toSend, others
}

func newLoadBatch(items []*item) *load.Batch {
	changes := make([]load.Change, len(items))
	for i, it := range items {
		changes[i] = it.change
	}
	return &load.Batch{Changes: changes}
}

// openEtags returns the etags of the items that came from the feed, and so are open rows of the
// cursor. It omits retries.
func openEtags(items []*item) []int64 {
	etags := make([]int64, 0, len(items))
	for _, it := range items {
		if it.retryFingerprint == "" {
			etags = append(etags, it.etag)
		}
	}
	return etags
}

// newBatch reserves memory for a batch, and returns the size limit for its items. The limit is half
// of the reservation; the other half is for the rendered form.
func (s *session) newBatch(batchMemory *feed.BatchMemory) (b *batch, bytesMax int) {
	limit := s.options.Settings.BatchBytesMax
	reserved := batchMemory.Grant(2*min(batchBytesMin, limit), 2*limit)
	b = &batch{memory: batchMemory, done: make(chan struct{}), stats: BatchStats{Start: s.options.Now().UTC()}}
	b.spans = s.options.DB.TracedCommits().NewBatch("etl", trace.Client)
	return b, reserved / 2
}

// recordMemoryAndTransformTime is called once a batch has been filled and rendered. It adjusts the
// batch's reservation in the memory budget to the memory that the batch needs, and records the time
// since start as its transform time.
func (s *session) recordMemoryAndTransformTime(b *batch, start time.Time) {
	// Double the size, to allow for the rendered form. Anything beyond BatchBytesMax is taken to be
	// the content of an attachment, which is streamed rather than held in memory.
	used := 2 * min(b.memoryBytes(), s.options.Settings.BatchBytesMax)
	b.memory.Finish(used)
	b.stats.Transform = time.Since(start)
}

func (s *session) releaseBatch(b *batch) {
	s.endSpans(b)
	b.items, b.rendered = nil, nil
	b.memory.Close()
	close(b.done)
}

// endSpans ends the spans of a batch. A span fails if one of its items was not loaded.
func (s *session) endSpans(b *batch) {
	for i := range b.items {
		if it := &b.items[i]; it.failure != nil {
			it.span.Fail("rejected")
		} else if !it.isSettled {
			it.span.Fail("unacknowledged")
		}
	}
	b.spans.SetString("rookery.task", s.task.Definition.Name)
	b.spans.End(nil)
}
