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
	modelSeed = flag.Uint64("seed", 0, "the one seed of TestQueue_MatchesModel; 0: many")
	modelRuns = flag.Uint64("runs", 1500, "how many seeds TestQueue_MatchesModel tries without -short")
)

// version is a version of a document in the model, with its delivery state.
type version struct {
	row
	matches   bool
	throws    bool // the script fails for it
	handled   bool // a worker has acknowledged it
	confirmed bool // a save has followed the acknowledgement
	wasDead   bool // it was a dead letter, so later entries of its key may have overtaken it
}

// queueModel simulates the database, the cursor, the dispatcher and the workers around a queue.
type queueModel struct {
	t     *testing.T
	seed  uint64
	rand  *rand.Rand
	rules queueOptions
	keys  int
	now   time.Time
	seen  map[string]int // how often each interesting case occurred, over all runs

	versions []*version // the version with etag n is at index n-1
	current  map[string]*version
	records  map[deadletter.Key]deadletter.Entry

	q             *queue
	at            int64          // the cursor's read position
	closed, saved map[int64]bool // rows that the position has passed, in memory and in the cluster
	batches       [][]*entry
}

// The model covers several workers, writes while batches are in flight, failures, lost workers, and
// new owners that know only the saved position and the stored records.
func TestQueue_MatchesModel(t *testing.T) {
	tiertest.SkipUnderRace(t)
	first, last := uint64(1), *modelRuns
	if testing.Short() {
		last = 100
	}
	if *modelSeed != 0 {
		first, last = *modelSeed, *modelSeed
	}
	seen := map[string]int{}
	for seed := first; seed <= last; seed++ {
		r := rand.New(rand.NewPCG(seed, 0))
		w := &queueModel{
			t: t, seed: seed, rand: r, keys: r.IntN(3) * 3, now: time.Unix(1e9, 0), seen: seen,
			rules:   queueOptions{revisions: seed%5 == 0, retries: r.IntN(4), retryAfter: time.Second, retryAfterMax: 4 * time.Second, readAheadMax: 4 << r.IntN(4), pauseThreshold: 3 << r.IntN(4)},
			current: map[string]*version{}, records: map[deadletter.Key]deadletter.Entry{}, saved: map[int64]bool{},
		}
		w.failOver()
		for range 300 {
			w.step()
		}
		w.drain()
	}
	for _, what := range []string{"dead letter", "retry", "stored follower", "split", "paused", "far ahead", "stale"} {
		if seen[what] == 0 && *modelSeed == 0 {
			t.Errorf("case never occurred: %s", what)
		}
	}
}

func (w *queueModel) failf(format string, args ...any) {
	w.t.Helper()
	w.t.Fatalf("-seed=%d: %s", w.seed, fmt.Sprintf(format, args...))
}

func (w *queueModel) step() {
	switch x := w.rand.IntN(100); {
	case x < 35:
		w.write()
	case x < 62 && len(w.batches) < 4:
		w.fill([]int{1, 3, 10}[w.rand.IntN(3)], 1+w.rand.IntN(4))
	case x < 82 && len(w.batches) > 0:
		w.settle(w.rand.IntN(len(w.batches)), acknowledged, 5)
	case x < 89 && len(w.batches) > 0:
		w.settle(w.rand.IntN(len(w.batches)), []outcome{released, lost, timedOut, rejected}[w.rand.IntN(4)], 0)
	case x < 92:
		w.now = w.now.Add(time.Second)
	case x < 97:
		w.save()
	case x < 98:
		w.requeue()
	default:
		w.failOver()
	}
}

func (w *queueModel) write() {
	v := &version{matches: w.rand.IntN(8) > 0, throws: w.rules.retries > 0 && w.rand.IntN(25) == 0}
	v.etag, v.id = int64(len(w.versions)+1), fmt.Sprint("d", w.rand.IntN(25))
	v.vector = fmt.Sprint(v.etag)
	if w.keys > 0 {
		v.key = fmt.Sprint("k", w.rand.IntN(w.keys))
	}
	w.versions, w.current[v.id] = append(w.versions, v), v
}

func (w *queueModel) exists(v *version) bool { return w.rules.revisions || w.current[v.id] == v }

func (w *queueModel) recordOf(v *version) (deadletter.Entry, bool) {
	record, ok := w.records[w.q.keyOf(v.id, v.vector)]
	return record, ok && record.ChangeVector == v.vector
}

func (w *queueModel) failOver() {
	w.q, w.at, w.closed, w.batches = newQueue(w.rules), 0, maps.Clone(w.saved), nil
	for _, v := range w.versions {
		w.adopt(v)
	}
}

func (w *queueModel) adopt(v *version) {
	if record, ok := w.recordOf(v); ok && !record.Dead && w.exists(v) {
		w.q.loadRetry(v.row, record.Tries, record.NextTry)
	}
}

// requeue marks the dead letters for retry.
func (w *queueModel) requeue() {
	for _, v := range w.versions {
		if record, ok := w.recordOf(v); ok && record.Dead {
			record.Dead, record.Tries, record.NextTry = false, 0, w.now
			w.records[record.Key()] = record
			w.adopt(v)
		}
	}
}

// fill mirrors dispatcher.fill.
func (w *queueModel) fill(size, workers int) {
	q := w.q
	if q.compact(); workers > 1 {
		w.read(nil, func() bool { return q.waitingCount() >= size*workers })
	}
	p := q.newSelection(w.now, size, workers)
	for e := range p.waiting() {
		if v := w.versions[e.etag-1]; w.exists(v) {
			w.take(p, e)
		} else {
			q.outdate(e)
		}
	}
	w.read(p, p.isFull)
	w.flush()
	if len(p.entries) > 0 {
		w.checkBatch(p.entries, size)
		w.batches = append(w.batches, p.entries)
	}
}

func (w *queueModel) read(p *selection, enough func() bool) {
	q := w.q
	for !enough() && q.mayRead() {
		if w.at == int64(len(w.versions)) {
			q.markCaughtUp(w.at)
			return
		}
		v := w.versions[w.at]
		if w.at++; !w.exists(v) || w.closed[v.etag] {
			continue
		}
		if _, ok := w.recordOf(v); ok {
			q.skip(v.etag)
			continue
		}
		if key := q.keyOf(v.id, v.vector); w.records[key].ID != "" {
			q.write(key, nil)
		}
		if !v.matches {
			q.addUnmatched(v.etag, v.id)
		} else if e := q.add(v.row); p != nil && p.admits(e) {
			w.take(p, e)
		}
	}
	w.countCase("paused", q.isPaused())
	w.countCase("far ahead", q.isFarAhead())
}

func (w *queueModel) take(p *selection, e *entry) {
	if w.versions[e.etag-1].throws {
		p.fail(e, "boom")
	} else {
		p.take(e)
	}
}

func (w *queueModel) countCase(what string, happened bool) {
	if happened {
		w.seen[what]++
	}
}

func shareGroup(a, b row) bool { return a.id == b.id || a.key != "" && a.key == b.key }

func (w *queueModel) checkBatch(batch []*entry, size int) {
	// stale entries in flight may have been retries
	if len(batch) > size || w.q.count-len(w.q.stored) > w.rules.readAheadMax+4*10 {
		w.failf("%d documents for a batch of %d, and %d in the queue", len(batch), size, w.q.count)
	}
	for i, e := range batch {
		v := w.versions[e.etag-1]
		for _, other := range slices.Concat(w.batches...) {
			if shareGroup(e.row, other.row) {
				w.failf("%v and %v are with two workers", e.row, other.row)
			}
		}
		record, isStored := w.recordOf(v)
		if v.confirmed || !v.matches || !w.exists(v) || isStored && (record.Dead || record.NextTry.After(w.now)) {
			w.failf("%+v is delivered at %v, with the record %+v", v, w.now, record)
		}
		for _, older := range w.versions[:e.etag-1] {
			isBefore := func(b *entry) bool { return b.etag == older.etag }
			if shareGroup(older.row, v.row) && w.exists(older) && older.matches && !older.handled && !older.wasDead && !slices.ContainsFunc(batch[:i], isBefore) {
				w.failf("%v overtakes %v", v.row, older.row)
			}
		}
		w.countCase("retry", isStored)
		w.countCase("split", e.batchSizeMax > 0)
	}
}

// settle ends batch i with the given outcome. Each document of an acknowledged batch fails with
// probability 1/oneIn; 0 means never.
func (w *queueModel) settle(i int, how outcome, oneIn int) {
	batch := w.batches[i]
	w.batches = slices.Delete(w.batches, i, i+1)
	r := result{outcome: how, failed: map[string]Failure{}, reason: "no answer"}
	for _, e := range batch {
		if w.countCase("stale", e.stale); oneIn > 0 && w.rand.IntN(oneIn) == 0 {
			r.failed[e.id] = Failure{ID: e.id, Error: "no stock"}
		}
	}
	var held []row // later entries in the groups of these rows are not handled
	for _, e := range batch {
		if _, failed := r.failed[e.id]; how != acknowledged || failed || slices.ContainsFunc(held, func(h row) bool { return shareGroup(h, e.row) }) {
			held = append(held, e.row)
		} else {
			w.versions[e.etag-1].handled = true
		}
	}
	if got := w.q.settle(batch, r, w.now); got != int64(len(batch)-len(held)) {
		w.failf("%d of %d documents count as handled, and %d are not", got, len(batch), len(held))
	}
	w.q.spillBlocked(w.now)
	w.flush()
}

func (w *queueModel) flush() {
	e := w.q.takeEffects()
	for key, record := range e.writes {
		if delete(w.records, key); record == nil {
			continue
		}
		w.records[key] = *record
		if record.Dead != (w.rules.retries > 0 && record.Tries >= w.rules.retries) {
			w.failf("got %+v with %d retries", record, w.rules.retries)
		}
		w.countCase("dead letter", record.Dead)
		w.countCase("stored follower", record.Tries == 0)
	}
	for _, v := range w.versions {
		record, ok := w.recordOf(v)
		v.wasDead = v.wasDead || ok && record.Dead
	}
	for _, etag := range e.done {
		if v := w.versions[etag-1]; v.matches && !v.handled {
			w.failf("%v is done, but no worker has handled it", v.row)
		}
	}
	for _, etag := range slices.Concat(e.done, e.dropped) {
		w.closed[etag] = true
	}
}

func (w *queueModel) save() {
	w.saved = maps.Clone(w.closed)
	for _, v := range w.versions {
		_, isStored := w.recordOf(v)
		if w.saved[v.etag] && w.exists(v) && v.matches && !v.handled && !isStored {
			w.failf("the position has passed %v", v.row)
		}
		v.confirmed = v.handled && w.saved[v.etag] && !isStored
	}
}

// drain makes one reliable worker handle everything that is left.
func (w *queueModel) drain() {
	for round := 0; w.q.count > 0 || w.at < int64(len(w.versions)); round++ {
		if round > 1000 {
			w.failf("%d documents are never delivered", w.q.count)
		}
		w.now = w.now.Add(time.Second)
		for w.fill(10, 1); len(w.batches) > 0; {
			w.settle(0, acknowledged, 0)
		}
	}
	for _, v := range w.versions {
		if record, ok := w.recordOf(v); w.exists(v) && v.matches && !v.handled && !(ok && record.Dead) {
			w.failf("%v was missed", v.row)
		}
	}
	if n := cmp.Or(len(w.q.docs), len(w.q.keys), len(w.q.stored), w.q.inFlight); n != 0 {
		w.failf("an empty queue has %d leftovers", n)
	}
}
