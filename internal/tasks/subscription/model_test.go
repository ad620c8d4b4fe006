package subscription

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

var (
	modelSeed = flag.Uint64("seed", 0, "run TestQueue_MatchesModel with only this seed; 0 means many seeds")
	modelRuns = flag.Uint64("runs", 1500, "how many seeds TestQueue_MatchesModel tries without -short")
)

// version is a version of a document in the model, with its delivery state.
type version struct {
	row
	// matches is true if the subscription's query selects the version.
	matches   bool
	throws    bool // the query's script fails for it
	handled   bool // a worker has acknowledged it
	confirmed bool // a save has followed the acknowledgement
	wasDead   bool // it was a dead letter, so later entries of its key may have overtaken it
}

// queueModel simulates the database, the cursor, the dispatcher and the workers around a queue.
type queueModel struct {
	t    *testing.T
	seed uint64
	rand *rand.Rand
	opts queueOptions
	// number of distinct ordering keys; 0 if documents have none
	keyCount   int
	now        time.Time
	caseCounts map[string]int // how often each interesting case occurred, over all runs

	versions []*version // the version with etag n is at index n-1
	current  map[string]*version
	records  map[deadletter.Key]deadletter.Entry

	q       *queue
	readPos int64 // the cursor's read position
	// etags of the closed rows: as the cursor has them now, and as of the last saved position
	closed, saved map[int64]bool
	// batches holds the batches in flight, at most four.
	batches [][]*entry
}

// The model covers several workers, writes while batches are in flight, failures, lost workers, and
// new owners that know only the saved position and the stored records.
//
// The test also checks that each interesting case has occurred. "stored while blocked" is an entry
// that queue.spillBlocked has stored, "split" an entry whose batch size queue.requeueSuspect has
// limited, and "stale" an entry that was superseded while it was in flight.
func TestQueue_MatchesModel(t *testing.T) {
	tiertest.MediumUnderRace(t)
	first, last := uint64(1), *modelRuns
	if testing.Short() {
		last = 100
	}
	if *modelSeed != 0 {
		first, last = *modelSeed, *modelSeed
	}
	caseCounts := map[string]int{}
	for seed := first; seed <= last; seed++ {
		r := rand.New(rand.NewPCG(seed, 0))
		model := &queueModel{
			t: t, seed: seed, rand: r, keyCount: r.IntN(3) * 3, now: time.Unix(1e9, 0), caseCounts: caseCounts,
			opts: queueOptions{
				revisions: seed%5 == 0, triesMax: r.IntN(4), retryAfter: time.Second, retryAfterMax: 4 * time.Second,
				readAheadMax: 4 << r.IntN(4), pauseThreshold: 3 << r.IntN(4),
			},
			current: map[string]*version{}, records: map[deadletter.Key]deadletter.Entry{}, saved: map[int64]bool{},
		}
		model.failOver()
		for range 300 {
			model.step()
		}
		model.drain()
	}
	for _, caseName := range []string{"dead letter", "retry", "stored while blocked", "split", "paused", "read-ahead full", "stale"} {
		if caseCounts[caseName] == 0 && *modelSeed == 0 {
			t.Errorf("case never occurred: %s", caseName)
		}
	}
}

func (m *queueModel) failf(format string, args ...any) {
	m.t.Helper()
	m.t.Fatalf("-seed=%d: %s", m.seed, fmt.Sprintf(format, args...))
}

// step performs one random action.
func (m *queueModel) step() {
	switch roll := m.rand.IntN(100); {
	case roll < 35:
		m.write()
	case roll < 62 && len(m.batches) < 4:
		m.fill([]int{1, 3, 10}[m.rand.IntN(3)], 1+m.rand.IntN(4))
	case roll < 82 && len(m.batches) > 0:
		m.settle(m.rand.IntN(len(m.batches)), acknowledged, 5)
	case roll < 89 && len(m.batches) > 0:
		m.settle(m.rand.IntN(len(m.batches)), []outcome{released, lost, timedOut, rejected}[m.rand.IntN(4)], 0)
	case roll < 92:
		m.now = m.now.Add(time.Second)
	case roll < 97:
		m.save()
	case roll < 98:
		m.retryDeadLetters()
	default:
		m.failOver()
	}
}

func (m *queueModel) write() {
	v := &version{matches: m.rand.IntN(8) > 0, throws: m.opts.triesMax > 0 && m.rand.IntN(25) == 0}
	v.etag, v.id = int64(len(m.versions)+1), fmt.Sprint("d", m.rand.IntN(25))
	v.vector = fmt.Sprint(v.etag)
	if m.keyCount > 0 {
		v.key = fmt.Sprint("k", m.rand.IntN(m.keyCount))
	}
	m.versions, m.current[v.id] = append(m.versions, v), v
}

// isInFeed reports whether the feed still has v: either v is the current version of its document,
// or the subscription delivers revisions.
func (m *queueModel) isInFeed(v *version) bool { return m.opts.revisions || m.current[v.id] == v }

// lookupRecord returns the retry or dead letter for exactly the version v, if there is one.
func (m *queueModel) lookupRecord(v *version) (deadletter.Entry, bool) {
	record, ok := m.records[m.q.recordKey(v.id, v.vector, v.deleted)]
	return record, ok && record.ChangeVector == v.vector
}

// failOver starts over with a new queue, like a new owner, which knows only the saved position and
// the stored records.
func (m *queueModel) failOver() {
	m.q, m.readPos, m.closed, m.batches = newQueue(m.opts), 0, maps.Clone(m.saved), nil
	for _, v := range m.versions {
		m.loadRetry(v)
	}
}

func (m *queueModel) loadRetry(v *version) {
	if record, ok := m.lookupRecord(v); ok && !record.Dead && m.isInFeed(v) {
		m.q.loadRetry(v.row, record.Tries, record.NextTry)
	}
}

// retryDeadLetters marks the dead letters for retry.
func (m *queueModel) retryDeadLetters() {
	for _, v := range m.versions {
		if record, ok := m.lookupRecord(v); ok && record.Dead {
			record.Dead, record.Tries, record.NextTry = false, 0, m.now
			m.records[record.Key()] = record
			m.loadRetry(v)
		}
	}
}

// fill mirrors dispatcher.fill.
func (m *queueModel) fill(size, workers int) {
	q := m.q
	if q.compact(); workers > 1 {
		m.read(nil, func() bool { return q.waitingCount() >= size*workers })
	}
	sel := q.newSelection(m.now, size, workers)
	for e := range sel.waiting() {
		if v := m.versions[e.etag-1]; m.isInFeed(v) {
			m.take(sel, e)
		} else {
			q.supersede(e)
		}
	}
	m.read(sel, sel.isFull)
	m.flush()
	if len(sel.entries) > 0 {
		m.checkBatch(sel.entries, size)
		m.batches = append(m.batches, sel.entries)
	}
}

// read mirrors batchBuilder.readFeed. If sel is nil, it adds the rows only to the queue.
func (m *queueModel) read(sel *selection, enough func() bool) {
	q := m.q
	for !enough() && q.mayRead() {
		if m.readPos == int64(len(m.versions)) {
			q.markCaughtUp(m.readPos)
			return
		}
		v := m.versions[m.readPos]
		if m.readPos++; !m.isInFeed(v) || m.closed[v.etag] {
			continue
		}
		if _, ok := m.lookupRecord(v); ok {
			q.skip(v.etag)
			continue
		}
		if key := q.recordKey(v.id, v.vector, v.deleted); m.records[key].ID != "" {
			q.scheduleWrite(key, nil)
		}
		if !v.matches {
			q.addUnmatched(v.etag, v.id)
		} else if e := q.add(v.row); sel != nil && sel.admits(e) {
			m.take(sel, e)
		}
	}
	m.countCase("paused", q.isPaused())
	m.countCase("read-ahead full", q.isReadAheadFull())
}

func (m *queueModel) take(sel *selection, e *entry) {
	if m.versions[e.etag-1].throws {
		sel.fail(e, "boom")
	} else {
		sel.take(e)
	}
}

func (m *queueModel) countCase(caseName string, happened bool) {
	if happened {
		m.caseCounts[caseName]++
	}
}

// shareGroup reports whether two rows have the same document or the same ordering key.
func shareGroup(a, b row) bool { return a.id == b.id || a.key != "" && a.key == b.key }

// checkBatch checks a new batch. It must be within the limits, and share no document or ordering
// key with another batch in flight. Each of its entries must be deliverable now, and must not
// overtake an unhandled older version with the same document or ordering key.
func (m *queueModel) checkBatch(batch []*entry, size int) {
	// The entries that are not stored as retries must fit the read-ahead limit, with one exception:
	// a retry that becomes stale in flight stays in the queue, but no longer counts as stored. At
	// most four batches of ten are in flight.
	if len(batch) > size || m.q.count-len(m.q.storedRetries) > m.opts.readAheadMax+4*10 {
		m.failf("a limit is exceeded: %d documents in a batch of at most %d, and %d in the queue", len(batch), size, m.q.count)
	}
	for i, e := range batch {
		v := m.versions[e.etag-1]
		for _, other := range slices.Concat(m.batches...) {
			if shareGroup(e.row, other.row) {
				m.failf("%v and %v share a document or key, but are in flight in different batches", e.row, other.row)
			}
		}
		record, isStored := m.lookupRecord(v)
		if v.confirmed || !v.matches || !m.isInFeed(v) || isStored && (record.Dead || record.NextTry.After(m.now)) {
			m.failf("%+v must not be delivered at %v, with the record %+v", v, m.now, record)
		}
		for _, older := range m.versions[:e.etag-1] {
			isBefore := func(b *entry) bool { return b.etag == older.etag }
			if shareGroup(older.row, v.row) && m.isInFeed(older) && older.matches && !older.handled && !older.wasDead &&
				!slices.ContainsFunc(batch[:i], isBefore) {
				m.failf("%v overtakes %v", v.row, older.row)
			}
		}
		m.countCase("retry", isStored)
		m.countCase("split", e.batchSizeMax > 0)
	}
}

// settle ends batch i with the given outcome. Each document of an acknowledged batch fails with
// probability 1/failOneIn; 0 means never.
func (m *queueModel) settle(i int, batchOutcome outcome, failOneIn int) {
	batch := m.batches[i]
	m.batches = slices.Delete(m.batches, i, i+1)
	r := result{outcome: batchOutcome, failed: map[string]Failure{}, reason: "no answer"}
	for _, e := range batch {
		if m.countCase("stale", e.stale); failOneIn > 0 && m.rand.IntN(failOneIn) == 0 {
			r.failed[e.id] = Failure{ID: e.id, Error: "no stock"}
		}
	}
	var unhandled []row // rows that are not handled; they also block later entries of their groups
	for _, e := range batch {
		if _, failed := r.failed[e.id]; batchOutcome != acknowledged || failed || slices.ContainsFunc(unhandled, func(h row) bool { return shareGroup(h, e.row) }) {
			unhandled = append(unhandled, e.row)
		} else {
			m.versions[e.etag-1].handled = true
		}
	}
	if got := m.q.settle(batch, r, m.now); got != int64(len(batch)-len(unhandled)) {
		m.failf("settle counted %d of %d documents as handled, want all but %d", got, len(batch), len(unhandled))
	}
	m.q.spillBlocked(m.now)
	m.flush()
}

// flush mirrors dispatcher.flushEffects, and checks the records and the rows that the queue reports
// as done.
func (m *queueModel) flush() {
	pending := m.q.takeEffects()
	for key, record := range pending.writes {
		if delete(m.records, key); record == nil {
			continue
		}
		m.records[key] = *record
		if record.Dead != (m.opts.triesMax > 0 && record.Tries >= m.opts.triesMax) {
			m.failf("record %+v has the wrong Dead flag for a limit of %d retries", record, m.opts.triesMax)
		}
		m.countCase("dead letter", record.Dead)
		m.countCase("stored while blocked", record.Tries == 0)
	}
	for _, v := range m.versions {
		record, ok := m.lookupRecord(v)
		v.wasDead = v.wasDead || ok && record.Dead
	}
	for _, etag := range pending.done {
		if v := m.versions[etag-1]; v.matches && !v.handled {
			m.failf("%v is done, but no worker has handled it", v.row)
		}
	}
	for _, etag := range slices.Concat(pending.done, pending.dropped) {
		m.closed[etag] = true
	}
}

// save saves the position, and checks that it passes a matching version only if that version is
// handled or stored as a record.
func (m *queueModel) save() {
	m.saved = maps.Clone(m.closed)
	for _, v := range m.versions {
		_, isStored := m.lookupRecord(v)
		if m.saved[v.etag] && m.isInFeed(v) && v.matches && !v.handled && !isStored {
			m.failf("the saved position has passed %v, which is neither handled nor stored", v.row)
		}
		v.confirmed = v.handled && m.saved[v.etag] && !isStored
	}
}

// drain makes one reliable worker handle everything that is left.
func (m *queueModel) drain() {
	for round := 0; m.q.count > 0 || m.readPos < int64(len(m.versions)); round++ {
		if round > 1000 {
			m.failf("%d documents are never delivered", m.q.count)
		}
		m.now = m.now.Add(time.Second)
		for m.fill(10, 1); len(m.batches) > 0; {
			m.settle(0, acknowledged, 0)
		}
	}
	for _, v := range m.versions {
		if record, ok := m.lookupRecord(v); m.isInFeed(v) && v.matches && !v.handled && !(ok && record.Dead) {
			m.failf("%v was never handled, and is not a dead letter", v.row)
		}
	}
	if n := cmp.Or(len(m.q.docs), len(m.q.keys), len(m.q.storedRetries), m.q.inFlight); n != 0 {
		m.failf("the empty queue still tracks %d groups, retries or entries in flight, want 0", n)
	}
}
