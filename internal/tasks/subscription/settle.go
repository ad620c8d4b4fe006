package subscription

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// outcome is how the delivery of a batch ended.
type outcome int

const (
	inFlight     outcome = iota // no outcome yet
	acknowledged                // handled, except for any failed documents
	released                    // returned to the queue without blaming any document
	lost                        // the worker disconnected
	timedOut                    // the visibility timeout expired
	rejected                    // the batch was not sent, because one of its documents makes the includes too large
)

// result is an outcome with its details.
type result struct {
	outcome outcome
	failed  map[string]Failure // the failures that the worker has reported, by case-folded document ID
	// reason describes why the batch was lost, timed out or was rejected.
	reason string
}

// settle applies the result of a batch, and returns the number of handled documents.
//
// The calls of mutation.Is in this file select deliberate bugs, which only mutation tests enable.
func (q *queue) settle(batch []*entry, r result, now time.Time) (handled int64) {
	for _, e := range batch {
		for _, group := range e.orderGroups() {
			group.inFlight--
		}
		e.inFlight = false
		if r.outcome != released {
			e.sends++
		}
	}
	q.inFlight -= len(batch)
	if r.outcome == acknowledged {
		return q.acknowledge(batch, r.failed, now)
	}
	for _, e := range batch {
		switch {
		case e.stale:
			q.supersede(e)
		case mutation.Is(mutation.DropUnackedBatch):
			q.complete(e)
		case r.outcome != released:
			q.requeueSuspect(e, len(batch), r, now)
		}
	}
	return 0
}

// acknowledge completes the entries of an acknowledged batch, except for the entries that have
// failed. failed is keyed by case-folded document ID, which is also the name of an entry's first
// group.
//
// To keep the order, an entry that follows a failed entry of the same document or ordering key
// stays queued, and is redelivered after the failed one. That happens whatever the worker has
// reported for the later entry, and does not count as a failed delivery of it.
func (q *queue) acknowledge(batch []*entry, failed map[string]Failure, now time.Time) (handled int64) {
	q.round++
	for _, e := range batch {
		failure, hasFailed := failed[e.groups[0].name]
		isBlocked := e.isBlocked(q.round) && !mutation.Is(mutation.OvertakeFailedDocument)
		if !hasFailed && !isBlocked {
			q.complete(e)
			handled++
			continue
		}
		e.block(q.round)
		switch {
		case e.stale:
			q.supersede(e)
		case !isBlocked:
			q.fail(e, now, failure)
		}
	}
	return handled
}

// requeueSuspect requeues an entry of a batch that was lost, timed out or was rejected. It is
// unknown which document caused that, so the entries are sent in batches of half the size each
// time, until the culprit is alone. The first loss or timeout does not start this bisection,
// because workers restart routinely.
//
// Once the entry is alone in its batch, a rejection counts as a failed delivery. So does a timeout
// or a repeated loss, but only if the subscription has a retry limit. Without a retry limit, a
// disconnect is ignored altogether, and does not start the bisection either.
func (q *queue) requeueSuspect(e *entry, batchSize int, r result, now time.Time) {
	if r.outcome == lost && q.triesMax == 0 {
		return
	}
	e.unackedSends++
	repeated := e.unackedSends > 1 || e.failedTries > 0 || r.outcome == rejected
	switch {
	case batchSize > 1 && repeated:
		e.batchSizeMax = ceilDiv(batchSize, 2)
	case batchSize == 1 && (r.outcome == rejected || q.triesMax > 0 && (repeated || r.outcome == timedOut)):
		e.batchSizeMax = 1
		q.fail(e, now, Failure{Error: r.reason})
	}
}

// fail counts a failed delivery, and turns the entry into a retry. If the entry has reached
// q.triesMax, it becomes a dead letter instead, and leaves the queue.
func (q *queue) fail(e *entry, now time.Time, failure Failure) {
	e.failedTries++
	e.sends = max(e.sends, e.failedTries)
	if q.triesMax == 0 || e.failedTries < q.triesMax {
		e.due = now.Add(cmp.Or(failure.RetryAfter, q.backoff(e.failedTries)))
		q.storeRetry(e, now, failure.Error)
		return
	}
	record := q.storeRetry(e, now, failure.Error)
	record.Dead, record.NextTry = true, time.Time{}
	delete(q.storedRetries, q.recordKey(e.id, e.vector, e.deleted))
	q.remove(e)
}

// backoff returns the retry delay after the given number of failures.
func (q *queue) backoff(tries int) time.Duration {
	return retry.Backoff{Min: q.retryAfter, Max: q.retryAfterMax}.Delay(tries)
}

// storeRetry schedules a write of the entry's retry record to the database, and closes its row, so
// that the position can pass it. It returns the record, which the caller may still modify.
func (q *queue) storeRetry(e *entry, now time.Time, message string) *deadletter.Entry {
	key := q.recordKey(e.id, e.vector, e.deleted)
	record := &deadletter.Entry{
		ID: e.id, ChangeVector: e.vector, Revision: q.revisions, Deleted: e.deleted, OrderingKey: e.key,
		Tries: e.failedTries, Error: message, FailedAt: now, NextTry: e.due,
	}
	if !mutation.Is(mutation.ForgetRetry) {
		q.scheduleWrite(key, record)
	}
	if e.open {
		q.dropped = append(q.dropped, e.etag)
	}
	e.open, e.storedAsRetry, q.storedRetries[key] = false, true, e
	return record
}

// deleteRetry schedules the removal of the entry's retry record, if it has one.
func (q *queue) deleteRetry(e *entry) {
	if e.storedAsRetry {
		key := q.recordKey(e.id, e.vector, e.deleted)
		delete(q.storedRetries, key)
		q.scheduleWrite(key, nil)
		e.storedAsRetry = false
	}
}

// scheduleWrite adds the write of a record to the effects. A nil record is a delete.
func (q *queue) scheduleWrite(key deadletter.Key, record *deadletter.Entry) {
	if q.writes == nil {
		q.writes = map[deadletter.Key]*deadletter.Entry{}
	}
	q.writes[key] = record
}

// spillBlocked makes room when the read-ahead is full. Entries that are blocked by an earlier retry
// keep their rows open, and so stop the feed from being read further. spillBlocked stores them in
// the database as retries with no failed delivery, which closes their rows. Otherwise one failing
// ordering key would stall all others for the duration of its backoff.
func (q *queue) spillBlocked(now time.Time) {
	if q.compact(); !q.isReadAheadFull() || len(q.storedRetries) == 0 {
		return
	}
	q.round++
	for _, e := range q.entries {
		isBlocked := e.isBlocked(q.round)
		if e.inFlight || !isBlocked && (!e.storedAsRetry || !e.due.After(now)) {
			continue
		}
		e.block(q.round)
		if !e.storedAsRetry {
			e.due = now
			q.storeRetry(e, now, "waiting for the retry of an earlier document with the same ordering key")
		}
	}
	q.compact()
}
