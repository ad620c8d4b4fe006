package etl

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// retries holds the dead letters that a user has asked to retry. A retry sends the current version
// of its document, but only once the feed has passed that version. Until then the retry is
// deferred: the feed is about to send that version, which also removes the dead letter.
type retries struct {
	due, deferred  []deadletter.Key
	recheckAt      time.Time       // when the deferred keys become due again, by the monotonic clock
	collectedUpTo  int64           // dead letters up to this etag have been collected
	nextWrite      <-chan struct{} // closed by the first commit to the dead letters after collectedUpTo
	finalCheckDone bool            // a scheduled run has checked the deferred retries for the last time
}

// collectAllRetries collects all pending retries, and returns the last etag of the database.
func (r *reader) collectAllRetries() (int64, error) {
	err := r.collectRetries(func(tx *storage.ReadTx) entrySeq { return r.deadLetters.All(tx, deadletter.Retrying) })
	return r.collectedUpTo, err
}

// collectRetries appends to r.due the listed entries that await a retry, and updates
// r.collectedUpTo and r.nextWrite.
func (r *reader) collectRetries(list func(*storage.ReadTx) entrySeq) error {
	r.nextWrite = r.options.DB.NextWrite(deadletter.Collection)
	return r.options.DB.View(func(tx *storage.ReadTx) (err error) {
		for e, err := range list(tx) {
			if err != nil {
				return err
			}
			if !e.Dead {
				r.due = append(r.due, e.Key())
			}
		}
		r.collectedUpTo, err = r.options.DB.Store().LastEtag(tx)
		return err
	})
}

// prepareRetries collects new requests for retries, and reports whether any retries are due. If so,
// it first waits for the loader to become idle, so that no document is in flight twice.
func (r *reader) prepareRetries(ctx context.Context) (due bool, err error) {
	select {
	case <-r.nextWrite:
		err = r.collectRetries(func(tx *storage.ReadTx) entrySeq { return r.deadLetters.Since(tx, r.collectedUpTo) })
	default:
	}
	if len(r.due) == 0 && !time.Now().Before(r.recheckAt) {
		r.due, r.deferred = r.deferred, nil
	}
	if err != nil || len(r.due) == 0 || r.lastBatchDone == nil {
		return false, err // no retries before the first batch from the feed, which sets readUpTo
	}
	select {
	case <-r.lastBatchDone:
		return true, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// prepareFinalRetries is called when a scheduled run has finished the feed. Its first call makes
// the deferred retries due once more; a retry that is deferred again waits for the next scheduled
// run. It reports whether any retries are due.
func (r *reader) prepareFinalRetries() bool {
	if !r.finalCheckDone {
		r.due, r.deferred, r.finalCheckDone = append(r.due, r.deferred...), nil, true
	}
	return len(r.due) > 0
}

// awaitDueRetries blocks until retries may be due.
func (r *reader) awaitDueRetries(ctx context.Context) {
	if len(r.due) > 0 {
		return
	}
	var recheck <-chan time.Time
	if len(r.deferred) > 0 {
		recheck = time.After(time.Until(r.recheckAt))
	}
	select {
	case <-r.nextWrite:
	case <-recheck:
	case <-ctx.Done():
	}
}

// fillWithRetries moves retries from r.due into b until b is full, and adds each document or
// revision only once.
func (r *reader) fillWithRetries(ctx context.Context, b *batch, bytesMax int) error {
	seen := map[deadletter.Key]bool{}
	wantsMore := func() bool {
		return len(r.due) > 0 && len(b.items) < min(retryBatchSizeMax, r.sizer.get()) && b.memoryBytes() < bytesMax
	}
	for wantsMore() {
		start := time.Now()
		if err := r.options.DB.View(func(tx *storage.ReadTx) error {
			for wantsMore() && time.Since(start) < snapshotTimeMax {
				key := r.due[0]
				r.due = r.due[1:]
				name := deadletter.Key{ID: string(docstore.FoldCase(key.ID)), Revision: key.Revision, Deleted: key.Deleted}
				if seen[name] {
					continue
				}
				seen[name] = true
				if err := r.addRetry(ctx, tx, b, key); err != nil {
					r.due = slices.Insert(r.due, 0, key) // The next batch may have the memory for it.
					return err
				}
			}
			return ctx.Err()
		}); err != nil {
			return err
		}
	}
	return nil
}

// addRetry adds to b the retry of one dead letter, or defers it. It does nothing if the retry is no
// longer requested. If there is nothing left to send, it adds a skipped item, whose only effect is
// to remove the dead letter.
func (r *reader) addRetry(ctx context.Context, tx *storage.ReadTx, b *batch, key deadletter.Key) error {
	letter, ok, err := r.deadLetters.Get(tx, key)
	if err != nil || !ok || letter.Dead {
		return err
	}
	row, ok, err := r.cursor.GetVersion(b.memory.Meter(tx), letter.ID, feed.Version{ChangeVector: letter.ChangeVector, Deleted: letter.Deleted})
	switch {
	case err != nil:
		return err
	case ok && (row.Etag > r.readUpTo || isOlderVersion(row.ChangeVector, letter.ChangeVector)):
		// Defer the retry: the feed has yet to reach this version, or this replica has yet to
		// receive the version that failed.
		r.deferred, r.recheckAt = append(r.deferred, key), time.Now().Add(retryPollInterval)
		return nil
	case !ok: // the document no longer exists; if the failed change was its deletion, send that again
		row = feed.Row{Deleted: true}
		row.ID, row.Collection, row.ChangeVector, row.LastModified = letter.ID, letter.Origin, letter.ChangeVector, letter.FailedAt
	}
	it := item{skip: true}
	if ok || letter.Deleted && !letter.Revision {
		if it, err = r.transformRow(ctx, tx, &row); err != nil {
			return err
		}
	}
	it.retryFingerprint, it.retryKey = fingerprint(&letter), key
	b.add(it)
	return nil
}

// removeRetried removes the dead letters that the destination's last batch retried, in case the
// session that sent that batch ended before removing them.
func (s *session) removeRetried(ctx context.Context, fingerprints []string) error {
	if len(fingerprints) == 0 {
		return nil
	}
	record := deadletter.Record{Task: s.task.Key}
	err := s.options.DB.View(func(tx *storage.ReadTx) error {
		for e, err := range s.deadLetters.All(tx, deadletter.Retrying) {
			if err != nil {
				return err
			}
			if slices.Contains(fingerprints, fingerprint(&e)) {
				record.Remove = append(record.Remove, e.Key())
			}
		}
		return nil
	})
	if err != nil || len(record.Remove) == 0 {
		return err
	}
	return s.writeToSource(ctx, &record)
}

// fingerprint identifies one request to retry a dead letter. It includes NextTry, the time of the
// request, so a later request for the same version has a different fingerprint. It is the same on
// every replica.
func fingerprint(letter *deadletter.Entry) string {
	text := fmt.Appendf(nil, "%q %s %d", letter.ID, letter.ChangeVector, letter.NextTry.UnixMicro())
	if letter.IsAlternate {
		text = append(text, " alternate"...)
	}
	sum := sha256.Sum256(text)
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// isOlderVersion reports whether change vector a strictly precedes b. It returns false if either is
// invalid.
func isOlderVersion(a, b string) bool {
	x, errA := changevector.Parse(a)
	y, errB := changevector.Parse(b)
	order, _ := changevector.CompareStates(x, y)
	return errA == nil && errB == nil && order == changevector.Before
}

type entrySeq = iter.Seq2[deadletter.Entry, error]
