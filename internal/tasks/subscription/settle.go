package subscription

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/storage/planted"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// outcome is what has become of a batch.
type outcome int

const (
	inFlight     outcome = iota // nothing yet
	acknowledged                // handled, except for what has failed
	released                    // given back, and no document is to blame
	lost                        // its worker has disconnected
	timedOut                    // its visibility timeout has passed
	rejected                    // it cannot be sent because of some document in it
)

// result is an outcome with its details.
type result struct {
	outcome outcome
	failed  map[string]Failure // by folded ID
	reason  string
}

// settle takes the result of a batch, and returns how many of its documents are handled.
func (q *queue) settle(batch []*entry, r result, now time.Time) (handled int64) {
	for _, e := range batch {
		for _, l := range e.used() {
			l.busy--
		}
		e.flying = false
		if r.outcome != released {
			e.sends++
		}
	}
	q.flying -= len(batch)
	if r.outcome == acknowledged {
		return q.acknowledge(batch, r.failed, now)
	}
	for _, e := range batch {
		switch {
		case e.stale:
			q.outdate(e)
		case planted.Is(planted.DropLost):
			q.complete(e)
		case r.outcome != released:
			q.suspect(e, len(batch), r, now)
		}
	}
	return 0
}

// acknowledge completes a batch. What follows a failed document in one of its groups comes again after it, whatever the worker has done with it, and is not blamed.
func (q *queue) acknowledge(batch []*entry, failed map[string]Failure, now time.Time) (handled int64) {
	q.rounds++
	for _, e := range batch {
		f, hasFailed := failed[e.groups[0].name]
		follows := e.isBlocked(q.rounds) && !planted.Is(planted.PassFailed)
		if !hasFailed && !follows {
			q.complete(e)
			handled++
			continue
		}
		e.block(q.rounds)
		switch {
		case e.stale:
			q.outdate(e)
		case !follows:
			q.fail(e, now, f)
		}
	}
	return handled
}

// suspect takes back an entry that was among so many in a batch without an acknowledgement. Nobody knows which of them is at fault, so they travel in ever smaller batches
// until that one is alone. A first loss is no reason for that: workers are restarted.
func (q *queue) suspect(e *entry, among int, r result, now time.Time) {
	if r.outcome == lost && q.retries == 0 {
		return
	}
	e.losses++
	again := e.losses > 1 || e.tries > 0 || r.outcome == rejected
	switch {
	case among > 1 && again:
		e.limit = divideUp(among, 2)
	case among == 1 && (r.outcome == rejected || q.retries > 0 && (again || r.outcome == timedOut)):
		e.limit = 1
		q.fail(e, now, Failure{Error: r.reason})
	}
}

// fail counts a failed delivery, after which the entry is a retry or a dead letter.
func (q *queue) fail(e *entry, now time.Time, f Failure) {
	e.tries++
	e.sends = max(e.sends, e.tries)
	if q.retries == 0 || e.tries < q.retries {
		e.due = now.Add(cmp.Or(f.RetryAfter, q.backoff(e.tries)))
		q.store(e, now, f.Error)
		return
	}
	record := q.store(e, now, f.Error)
	record.Dead, record.NextTry = true, time.Time{}
	delete(q.stored, q.keyOf(e.id, e.vector))
	q.remove(e)
}

// backoff returns the pause after so many failures.
func (q *queue) backoff(tries int) time.Duration {
	return retry.Backoff{Min: q.retryAfter, Max: q.retryAfterMax}.Delay(tries)
}

// store has an entry kept by the database, so that the position can pass it.
func (q *queue) store(e *entry, now time.Time, message string) *deadletter.Entry {
	key := q.keyOf(e.id, e.vector)
	record := &deadletter.Entry{
		ID: e.id, ChangeVector: e.vector, Revision: q.revisions, Deleted: e.deleted, OrderingKey: e.key,
		Tries: e.tries, Error: message, FailedAt: now, NextTry: e.due,
	}
	if !planted.Is(planted.ForgetRetry) {
		q.write(key, record)
	}
	if e.open {
		q.dropped = append(q.dropped, e.etag)
	}
	e.open, e.stored, q.stored[key] = false, true, e
	return record
}

func (q *queue) unstore(e *entry) {
	if e.stored {
		key := q.keyOf(e.id, e.vector)
		delete(q.stored, key)
		q.write(key, nil)
		e.stored = false
	}
}

func (q *queue) write(key deadletter.Key, record *deadletter.Entry) {
	if q.writes == nil {
		q.writes = map[deadletter.Key]*deadletter.Entry{}
	}
	q.writes[key] = record
}

// makeRoom stores the entries that wait behind a retry, once they keep the feed from being read on. Else one failing key would stop all others for as long as its pause lasts.
func (q *queue) makeRoom(now time.Time) {
	if q.tidy(); !q.isFarAhead() || len(q.stored) == 0 {
		return
	}
	q.rounds++
	for _, e := range q.entries {
		follows := e.isBlocked(q.rounds)
		if e.flying || !follows && (!e.stored || !e.due.After(now)) {
			continue
		}
		e.block(q.rounds)
		if !e.stored {
			e.due = now
			q.store(e, now, "waiting for the retry of an earlier document with the same ordering key")
		}
	}
	q.tidy()
}
