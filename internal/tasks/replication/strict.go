package replication

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// In a strict database, the Raft log delivers every write to the replicas that are current, so
// whatever a link sends them is a duplicate. After reaching the end of the feed, a link therefore
// holds back new local writes for relayDelay. Meanwhile it polls the receiver with empty batches,
// whose acknowledgements confirm the writes that the log has delivered. A receiver that cannot
// follow the log gets the writes after the delay.

// shouldPoll reports whether the link is holding back local writes that the receiver has not
// confirmed.
func (s *session) shouldPoll() (bool, error) {
	if s.set.opts.Now().Sub(s.reader.reachedEndAt).Abs() >= relayDelay || !s.reader.sentInitialChanges || s.reader.isReceiverStalled {
		return false, nil
	}
	store := s.set.opts.DB.Store()
	var known changevector.Vector
	err := s.set.opts.DB.View(func(tx *storage.ReadTx) (err error) {
		known, err = store.KnownVector(tx)
		return err
	})
	tag, id := store.LastWriter()
	return s.peerKnown.Etag(tag, id) < known.Etag(tag, id), err
}

// poll sends an empty batch after strictPollInterval, if shouldPoll reports true.
func (s *session) poll(ctx context.Context) (polled bool, err error) {
	if ok, err := s.shouldPoll(); !ok || err != nil {
		return false, err
	}
	s.pause(ctx, strictPollInterval)
	var b batch
	b.From = s.reader.sentPos
	b.To = s.reader.readPos
	s.reader.sentPos = b.To
	b.Complete = s.reader.sentInitialChanges
	b.Refill = s.reader.sentRefill
	b.hasLocalWrites = true // The log has sent them.
	return true, s.sendBatch(ctx, &b)
}

// detectStalledReceiver sets r.isReceiverStalled if the receiver of a strict database lacks writes
// that this replica already had relayLagMax ago. The reader then holds nothing back until it has
// sent its whole known vector.
//
// If the author of a write has lost it or is down, only such a vector can show the receiver that it
// has the write, and until then it serves no requests. While several replicas keep writing, the
// relay delay would otherwise postpone that vector forever.
func (r *reader) detectStalledReceiver(tx storage.Tx, peerKnown changevector.Vector) (err error) {
	if !r.db.IsStrict() || r.feeding || r.now().Sub(r.earlierKnownAt).Abs() < relayLagMax {
		return nil
	}
	r.isReceiverStalled = slices.ContainsFunc(r.earlierKnown.Local(), func(e changevector.Entry) bool {
		return !r.isLocalEntry(e) && !peerKnown.Includes(e)
	})
	r.earlierKnownAt = r.now()
	r.earlierKnown, err = r.db.Store().KnownVector(tx)
	return err
}
