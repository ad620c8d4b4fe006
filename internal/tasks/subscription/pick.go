package subscription

import (
	"iter"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/storage/planted"
)

// pick is the choice of one batch: first of the entries that wait, oldest first, then of new rows. Nothing is settled meanwhile.
type pick struct {
	q        *queue
	round    int64
	now      time.Time
	size     int // at most so many documents
	keysLeft int // and so many more ordering keys
	entries  []*entry
}

// begin starts a batch of up to size documents, for one of so many workers. It leaves the others their share of the ordering keys: with all of them in the first batch,
// everybody else would wait for that.
func (q *queue) begin(now time.Time, size, workers int) *pick {
	q.tidy()
	q.rounds++
	p := &pick{q: q, round: q.rounds, now: now, size: size, keysLeft: math.MaxInt}
	if workers > 1 {
		p.keysLeft = max(divideUp(len(q.keys), workers), 1)
	}
	return p
}

// waitingCount returns how many entries are not in flight.
func (q *queue) waitingCount() int { return q.count - q.flying }

// share returns how many documents one of so many workers is to get when the feed has no more. Batches shrink toward the end of a backlog, so that all finish together.
func (q *queue) share(workers int) int {
	return max(divideUp(q.waitingCount(), workers), min(divideUp(q.count, workers), paceDocsFirst), 1)
}

func divideUp(n, by int) int { return (n + by - 1) / by }

func (p *pick) isFull() bool { return len(p.entries) >= p.size }

// waiting yields the entries that may leave, until the batch is full. The caller takes, completes, outdates or fails each. If it stops early, it adds nothing else to the batch.
func (p *pick) waiting() iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		for _, e := range p.q.entries {
			if p.isFull() || !e.flying && !e.gone && p.admits(e) && !yield(e) {
				return
			}
		}
	}
}

// admits tells whether e may be in the batch. If not, neither may what comes after it in its groups.
func (p *pick) admits(e *entry) bool {
	ok := !e.isBlocked(p.round) && (e.limit == 0 || len(p.entries) < e.limit)
	// A retry waits until the feed has come to it: an older row of its key may have to be repeated first.
	ok = ok && (!e.stored || !e.due.After(p.now) && e.etag <= p.q.readTo)
	for i, l := range e.used() {
		isHere := l.batch == p.round
		ok = ok && (isHere || l.busy == 0 && (i == 0 || p.keysLeft > 0))
	}
	if !ok && !planted.Is(planted.ForgetWaiting) {
		e.block(p.round)
	}
	return ok
}

// take puts an entry that was admitted into the batch.
func (p *pick) take(e *entry) {
	for i, l := range e.used() {
		if i == 1 && l.batch != p.round {
			p.keysLeft--
		}
		l.busy, l.batch = l.busy+1, p.round
	}
	if e.limit > 0 {
		p.size = min(p.size, e.limit)
	}
	e.flying = true
	p.q.flying++
	p.entries = append(p.entries, e)
}

// fail counts against an entry that was admitted, and cannot be sent.
func (p *pick) fail(e *entry, message string) {
	if p.q.fail(e, p.now, Failure{Error: message}); !e.gone {
		e.block(p.round)
	}
}
