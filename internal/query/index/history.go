package index

import (
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/ringbuffer"
)

// BatchStats holds the statistics of one batch, or of several small batches that ran in quick
// succession.
type BatchStats struct {
	Started, Ended time.Time
	Batches        int

	Mapped  int64 // documents or extension items passed to the maps
	Failed  int64 // mapped items that failed
	Removed int64 // deleted items whose entries were removed
	Entries int64 // entries that the maps produced, or map results added to groups
	Groups  int64 // groups whose results changed
	Bytes   int64 // memory used by the buffered entries

	FailedGroups int64 // groups whose reduce or output document failed

	// StepDurations holds the time spent in each Step.
	StepDurations [StepCount]time.Duration
	EndReason     EndReason
	Err           error // set for EndError
}

// Step is a phase of a batch.
type Step uint8

// The steps of a batch, in order. StepCount is their number.
const (
	StepRemove     Step = iota // process tombstones
	StepReferences             // find changed documents and compare-exchange values that maps have loaded
	StepRead                   // read documents; the time is estimated from a sample of the reads
	StepMap
	StepReduce
	StepWrite       // write entries to the trees
	StepCommit      // commit and sync
	StepWriteOutput // write output documents
	StepCount
)

func (s Step) String() string {
	return [...]string{"Remove", "Refer", "Read", "Map", "Reduce", "Write", "Commit", "Store"}[s]
}

// EndReason is the reason why a batch ended.
type EndReason uint8

// Reasons why a batch ends.
const (
	EndDone        EndReason = iota // all changes are indexed
	EndMemoryLimit                  // the entries reached the memory limit
	EndTimeLimit                    // the time limit for holding one snapshot was reached
	EndClose                        // the index is closing
	EndError
)

func (e EndReason) String() string { return [...]string{"Done", "Bytes", "Time", "Close", "Error"}[e] }

// history holds the statistics of recent batches.
//
// Small batches in quick succession are merged into one record. Otherwise a client that writes one
// document at a time would evict all other records within moments.
type history struct {
	log     *ringbuffer.Log[BatchStats]
	mu      sync.Mutex // guards the fields below; acquired before the mutex of log
	current BatchStats // the record that later batches are merged into; empty if Batches is 0
	totals  BatchTotals
}

func newHistory() *history { return &history{log: ringbuffer.New[BatchStats](HistoryMax)} }

func (h *history) add(s *BatchStats) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.totals.add(s)
	if h.current.Batches > 0 && !h.current.merge(s) {
		h.seal()
	}
	if h.current.Batches == 0 {
		h.current = *s
	}
}

// seal appends the current record to the log, so that no more batches are merged into it. h.mu must
// be held.
func (h *history) seal() {
	h.log.Add(h.current)
	h.current = BatchStats{}
}

// merge adds the statistics of the next batch to b, and reports whether it did. It does so only if
// both ended with EndDone and together span at most mergedDurationMax.
func (b *BatchStats) merge(next *BatchStats) bool {
	if b.EndReason != EndDone || next.EndReason != EndDone || next.Ended.Sub(b.Started) > mergedDurationMax {
		return false
	}
	b.Ended = next.Ended
	b.Batches += next.Batches
	b.Mapped, b.Failed, b.Removed = b.Mapped+next.Mapped, b.Failed+next.Failed, b.Removed+next.Removed
	b.Entries, b.Groups, b.Bytes = b.Entries+next.Entries, b.Groups+next.Groups, b.Bytes+next.Bytes
	b.FailedGroups += next.FailedGroups
	for i := range b.StepDurations {
		b.StepDurations[i] += next.StepDurations[i]
	}
	return true
}

// Batches appends to dst at most limit records with sequence numbers above the given one, oldest
// first. Sequence numbers restart at 1 each time the index is opened. It also returns the number of
// requested records that were already evicted.
//
// Batches first seals the record that batches are being merged into, so that the caller sees the
// latest batches too.
func (x *Index) Batches(after uint64, limit int, dst []BatchStats) (list []BatchStats, lost uint64) {
	h := x.history
	h.mu.Lock()
	if h.current.Batches > 0 {
		h.seal()
	}
	h.mu.Unlock()
	return h.log.Since(after, limit, dst)
}

// stepTimer attributes the time of a batch to its steps.
type stepTimer struct {
	now   func() time.Time
	last  time.Time // when the previous step ended
	steps [StepCount]time.Duration

	// Reading the clock costs a significant fraction of reading a document, so only a sample of the
	// reads is timed.
	documents    int           // number of documents read
	readStart    time.Time     // start of the read that is being timed, or zero
	firstRead    time.Duration // duration of the first read, which includes the seek
	sampledTime  time.Duration // total duration of the other timed reads
	sampledCount int
}

// lap ends step s. It attributes the estimated time of the document reads to StepRead, and the rest
// of the elapsed time to s.
func (t *stepTimer) lap(s Step) {
	now := t.now()
	elapsed := now.Sub(t.last)
	read := t.firstRead
	if t.sampledCount > 0 {
		read += t.sampledTime * time.Duration(t.documents-1) / time.Duration(t.sampledCount)
	}
	read = min(elapsed, read)
	t.steps[StepRead] += read
	t.steps[s] += elapsed - read
	*t = stepTimer{now: t.now, last: now, steps: t.steps}
}

// documentRead must be called after each document is read.
func (t *stepTimer) documentRead() {
	t.documents++
	if t.readStart.IsZero() {
		return
	}
	elapsed := t.now().Sub(t.readStart)
	if t.readStart = (time.Time{}); t.documents == 1 {
		t.firstRead = elapsed
		return
	}
	t.sampledTime += elapsed
	t.sampledCount++
}
