package index

import (
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/tail"
)

// BatchStats holds the statistics of one batch, or of several small batches that ran in quick
// succession.
type BatchStats struct {
	Began, Ended time.Time
	Batches      int

	Mapped  int64 // documents or extension items passed to the maps
	Failed  int64 // mapped items that failed
	Removed int64 // deleted items whose entries were removed
	Rows    int64 // entries that the maps produced, or map results added to groups
	Groups  int64 // groups whose results changed
	Bytes   int64 // memory used by the buffered entries

	FailedGroups int64 // groups whose reduce or output document failed

	Steps [Steps]time.Duration
	End   End
	Err   error // set for EndError
}

// Step is a phase of a batch.
type Step uint8

// The steps of a batch, in order.
const (
	StepRemove Step = iota // process tombstones
	StepRefer              // find changed documents and values that maps have loaded
	StepRead               // read documents; sampled and extrapolated
	StepMap
	StepReduce
	StepWrite  // write entries to the trees
	StepCommit // commit and sync
	StepStore  // write output documents
	Steps
)

func (s Step) String() string {
	return [...]string{"Remove", "Refer", "Read", "Map", "Reduce", "Write", "Commit", "Store"}[s]
}

// EndReason is the reason why a batch ended.
type End uint8

// Reasons why a batch ends.
const (
	EndDone  End = iota // all changes are indexed
	EndBytes            // the entries reached the memory limit
	EndTime             // the time limit for holding one snapshot was reached
	EndClose            // the index is closing
	EndError
)

func (e End) String() string { return [...]string{"Done", "Bytes", "Time", "Close", "Error"}[e] }

// history holds the statistics of recent batches.
//
// Small batches in quick succession are merged into one record. Otherwise a client that writes one
// document at a time would evict all other records within moments.
type history struct {
	log  *tail.Log[BatchStats]
	mu   sync.Mutex // guards current; acquired before the mutex of log
	open BatchStats // the record that later batches are merged into; empty if Batches is 0
}

func newHistory() *history { return &history{log: tail.New[BatchStats](HistoryMax)} }

func (h *history) add(s *BatchStats) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.open.Batches > 0 && !h.open.join(s) {
		h.close()
	}
	if h.open.Batches == 0 {
		h.open = *s
	}
}

func (h *history) close() {
	h.log.Add(h.open)
	h.open = BatchStats{}
}

// merge adds the statistics of the next batch to b if both are small, and reports whether it did.
func (b *BatchStats) join(next *BatchStats) bool {
	if b.End != EndDone || next.End != EndDone || next.Ended.Sub(b.Began) > joinedMax {
		return false
	}
	b.Ended = next.Ended
	b.Batches += next.Batches
	b.Mapped, b.Failed, b.Removed = b.Mapped+next.Mapped, b.Failed+next.Failed, b.Removed+next.Removed
	b.Rows, b.Groups, b.Bytes = b.Rows+next.Rows, b.Groups+next.Groups, b.Bytes+next.Bytes
	b.FailedGroups += next.FailedGroups
	for i := range b.Steps {
		b.Steps[i] += next.Steps[i]
	}
	return true
}

// Batches appends to dst at most limit records with sequence numbers greater than after, oldest
// first. Sequence numbers restart at 1 each time the index is opened. lost is the number of
// requested records that were already evicted.
func (x *Index) Batches(after uint64, limit int, dst []BatchStats) (list []BatchStats, lost uint64) {
	h := x.history
	h.mu.Lock()
	if h.open.Batches > 0 {
		h.close()
	}
	h.mu.Unlock()
	return h.log.Since(after, limit, dst)
}

// stepTimer attributes the time of a batch to its steps.
type meter struct {
	now   func() time.Time
	last  time.Time // when the previous step ended
	steps [Steps]time.Duration

	// Reading the clock costs a significant fraction of reading a document, so only a sample of the
	// reads is timed.
	documents int           // number of documents read
	reading   time.Time     // start of the read that is being timed, or zero
	first     time.Duration // duration of the first read, which includes the seek
	took      time.Duration // total duration of the other timed reads
	measured  int
}

// lap ends step s.
func (m *meter) lap(s Step) {
	now := m.now()
	took := now.Sub(m.last)
	read := m.first
	if m.measured > 0 {
		read += m.took * time.Duration(m.documents-1) / time.Duration(m.measured)
	}
	read = min(took, read)
	m.steps[StepRead] += read
	m.steps[s] += took - read
	*m = meter{now: m.now, last: now, steps: m.steps}
}

// documentRead must be called after each document is read.
func (m *meter) read() {
	m.documents++
	if m.reading.IsZero() {
		return
	}
	took := m.now().Sub(m.reading)
	if m.reading = (time.Time{}); m.documents == 1 {
		m.first = took
		return
	}
	m.took += took
	m.measured++
}
