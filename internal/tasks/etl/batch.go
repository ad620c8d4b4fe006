package etl

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// batch is documents on their way from the reader to the loader. It may have none, to say that all is sent.
type batch struct {
	items    []item
	rendered load.Rendered // of the items that are to be sent; nil: the loader renders them
	caughtUp bool          // nothing more was waiting
	stats    BatchStats
	held     int           // bytes of the budget
	done     chan struct{} // closed when the loader is through with it

	// Of the loader.
	judged        int // items that the window has
	hasNewLetters bool
}

// item is a row of the feed, or a dead letter that is retried, with what the script has made of it.
type item struct {
	change  load.Change // has the ID and the change vector also if there is nothing to send
	etag    int64       // on this replica
	bytes   int
	skip    bool
	partial bool           // it is about counters or time series, and says nothing of the document
	retry   string         // the fingerprint of the dead letter; empty: the row is open in the cursor
	letter  deadletter.Key // of a retry
	failure *failure

	isSettled bool
	hadLetter bool // its document had a dead letter already
}

// omitsSeries tells whether its document has time series that go as changes of their own.
func (it *item) omitsSeries() bool {
	return slices.ContainsFunc(it.change.Rows, func(row load.Row) bool {
		return slices.ContainsFunc(row.Series, func(s load.Series) bool { return s.Missed != nil })
	})
}

// failure is why a document becomes a dead letter.
type failure struct {
	step    string
	message string
	line    int
}

// The steps at which documents fail.
const (
	transformStep = "Transform"
	loadStep      = "Load"
)

func (b *batch) add(it item) {
	b.items = append(b.items, it)
	b.stats.Documents++
	b.stats.Rows += len(it.change.Rows)
	b.stats.Bytes += it.bytes
	if it.failure != nil {
		b.stats.Failed++
	}
}

// memory is about what the batch takes before it is rendered.
func (b *batch) memory() int { return b.stats.Bytes + len(b.items)*itemBytes }

// split returns the items that go to the destination, and the others.
func (b *batch) split() (sent, others []*item) {
	for i := range b.items {
		if it := &b.items[i]; it.skip || it.failure != nil {
			others = append(others, it)
		} else {
			sent = append(sent, it)
		}
	}
	return sent, others
}

func changesOf(items []*item) *load.Batch {
	changes := make([]load.Change, len(items))
	for i, it := range items {
		changes[i] = it.change
	}
	return &load.Batch{Changes: changes}
}

// etagsOf returns those of the items that are open in the cursor.
func etagsOf(items []*item) []int64 {
	etags := make([]int64, 0, len(items))
	for _, it := range items {
		if it.retry == "" {
			etags = append(etags, it.etag)
		}
	}
	return etags
}

// newBatch takes memory for a batch and its rendered form, and returns how much its items may have.
func (s *session) newBatch() (b *batch, bytesMax int) {
	most := s.o.Settings.BatchBytesMax
	held := s.o.Budget.Grant(2*min(batchBytesMin, most), 2*most)
	return &batch{held: held, done: make(chan struct{}), stats: BatchStats{Start: s.o.Now().UTC()}}, held / 2
}

// seal gives back the memory that a batch has not used.
func (s *session) seal(b *batch, began time.Time) {
	used := 2 * min(b.memory(), s.o.Settings.BatchBytesMax) // what is beyond that is an attachment, which is streamed
	s.o.Budget.Add(used - b.held)
	b.held, b.stats.Transform = used, time.Since(began)
}

func (s *session) release(b *batch) {
	s.o.Budget.Add(-b.held)
	close(b.done)
}
