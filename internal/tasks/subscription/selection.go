package subscription

import (
	"iter"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
)

// selection chooses the entries of one batch: first waiting entries, oldest first, and then new
// rows. No batch may be settled while the selection is in use.
type selection struct {
	q        *queue
	round    int64
	now      time.Time
	size     int // maximum number of documents
	keysLeft int // number of additional ordering keys that the batch may still take
	entries  []*entry
}

// newSelection starts a batch of up to size documents, for one of the given number of workers. The
// batch gets only its share of the ordering keys: if it took them all, the other workers would have
// to wait for it.
func (q *queue) newSelection(now time.Time, size, workers int) *selection {
	q.compact()
	q.round++
	s := &selection{q: q, round: q.round, now: now, size: size, keysLeft: math.MaxInt}
	if workers > 1 {
		s.keysLeft = max(ceilDiv(len(q.keys), workers), 1)
	}
	return s
}

// waitingCount returns the number of entries that are not in flight.
func (q *queue) waitingCount() int { return q.count - q.inFlight }

// fairBatchSize returns the batch size for one of the given number of workers once the feed is
// exhausted. It is an equal share of the waiting entries, so batches shrink toward the end of a
// backlog, and all workers finish together. To avoid tiny batches, it is at least pacedDocsMin, or
// an equal share of all queued entries if that is less.
func (q *queue) fairBatchSize(workers int) int {
	return max(ceilDiv(q.waitingCount(), workers), min(ceilDiv(q.count, workers), pacedDocsMin), 1)
}

func ceilDiv(n, by int) int { return (n + by - 1) / by }

func (s *selection) isFull() bool { return len(s.entries) >= s.size }

// waiting yields the entries that may be sent, until the batch is full. The caller must take,
// complete, supersede or fail each one. If the caller stops early, it must add nothing else to the
// batch.
func (s *selection) waiting() iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		for _, e := range s.q.entries {
			if s.isFull() || !e.inFlight && !e.removed && s.admits(e) && !yield(e) {
				return
			}
		}
	}
}

// admits reports whether e may join the batch. That requires all of the following:
//   - No earlier entry of its document or ordering key was held back in this round.
//   - The batch is still smaller than e.batchSizeMax, if that is set.
//   - If e is a retry, it is due.
//   - Neither its document (the group at index 0) nor its ordering key (the group at index 1) is in
//     flight in another batch.
//   - Its ordering key is already in this batch, or the batch may take another key.
//
// If e may not join, admits also blocks the later entries of its document and of its ordering key
// for this round. mutation.OvertakeWaitingDocument, which omits that, is a deliberate bug that only
// mutation tests enable.
func (s *selection) admits(e *entry) bool {
	ok := !e.isBlocked(s.round) && (e.batchSizeMax == 0 || len(s.entries) < e.batchSizeMax)
	// A retry waits until the feed has reached its etag, because an older row with the same key may
	// have to be redelivered first.
	ok = ok && (!e.storedAsRetry || !e.due.After(s.now) && e.etag <= s.q.readTo)
	for i, group := range e.orderGroups() {
		inThisBatch := group.sentRound == s.round
		ok = ok && (inThisBatch || group.inFlight == 0 && (i == 0 || s.keysLeft > 0))
	}
	if !ok && !mutation.Is(mutation.OvertakeWaitingDocument) {
		e.block(s.round)
	}
	return ok
}

// take adds an admitted entry to the batch. If the entry's ordering key (the group at index 1) is
// new to the batch, it counts against keysLeft.
func (s *selection) take(e *entry) {
	for i, group := range e.orderGroups() {
		if i == 1 && group.sentRound != s.round {
			s.keysLeft--
		}
		group.inFlight, group.sentRound = group.inFlight+1, s.round
	}
	if e.batchSizeMax > 0 {
		s.size = min(s.size, e.batchSizeMax)
	}
	e.inFlight = true
	s.q.inFlight++
	s.entries = append(s.entries, e)
}

// fail records a failed delivery for an admitted entry that is not sent, because the query's script
// has failed for it. If the entry becomes a retry, it blocks the later entries of its document and
// of its ordering key.
func (s *selection) fail(e *entry, message string) {
	if s.q.fail(e, s.now, Failure{Error: message}); !e.removed {
		e.block(s.round)
	}
}
