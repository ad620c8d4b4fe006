package replication

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// externalReader reads the change feed for a database outside the group. It makes a single pass
// over all changes that the paths allow, regardless of which replica wrote them.
//
// Any replica may take over the sending, but etags are local to a replica. The reader therefore
// takes checkpoints, which record how far this replica has received the feed of every other
// replica. Once the destination has everything that this replica had at a checkpoint, it also has
// the other feeds up to the recorded positions, and any replica can resume from its own position.
type externalReader struct {
	set    *Set
	flow   Flow
	delay  time.Duration
	bodyTx docstore.MeteredTx // the current snapshot, for reading documents
	// senderID and receiverID are the IDs under which change vectors list this group and the
	// destination as holders, that is, as groups that have the change.
	senderID, receiverID string
	earlierRanges        []sentRange // what was sent under earlier path lists
	// the etag up to which the feed has been read
	readUpTo int64

	// resendUpTo is set after a rollback of the destination. Up to this etag, the reader sends even
	// the changes that list the destination as a holder.
	resendUpTo   int64
	sendsOrigins bool // the receiver can decode origins

	// hasLostWrite reports whether a change vector includes a write that the remote replica made
	// and then lost in a rollback.
	hasLostWrite func(changevector.Vector) bool

	pendingCheckpoints []feedCheckpoint // checkpoints that the reader has not reached yet, oldest first
	passedCheckpoints  []feedCheckpoint // checkpoints that the reader has passed
	checkpointedAt     time.Time

	// The documents up to the etag backlogEnd are offered before they are sent: the receiver is
	// first asked which of them it already has (see exporter.sendOffer). backlogEnd is 0 if there
	// is no backlog to offer. The documents up to offeredUpTo have been offered so far.
	backlogEnd, offeredUpTo int64
	presentEtags            []int64 // ascending etags of offered documents that the receiver has

	// contents, isAtEnd and pause describe the last batch. contents holds the hashes of its
	// attachments.
	contents map[blob.Hash]bool
	isAtEnd  bool          // the reader is at the end of the feed
	pause    time.Duration // time until there may be more to send without a new write
}

// sentRange records that the destination has the changes that paths allow, up to an etag.
type sentRange struct {
	paths Paths
	upto  int64
}

// feedCheckpoint records what this replica had at one time: its own feed up to etag, and the feeds
// of the other replicas up to the etags in replicaPositions.
type feedCheckpoint struct {
	takenAt          time.Time
	etag             int64
	replicaPositions map[string]int64 // by replica ID, how far this replica had received that replica's feed
	// requiredEtag is the last etag at the time when the reader passed the checkpoint, or 0 if
	// nothing had been written since the checkpoint.
	//
	// A row that is written again moves to the end of the feed, so the reader may not have sent all
	// rows that existed at the checkpoint. Their newer versions, up to requiredEtag, may exist only
	// on this replica. If this replica were lost, another one that resumed from its entry in
	// replicaPositions would send neither version. The checkpoint therefore counts only once a
	// second replica has the writes up to requiredEtag.
	requiredEtag int64
}

// errDelayed ends a batch at a change that is younger than the delay.
var errDelayed = errors.New("the change is delayed")

// next returns the next batch, which may be empty. It also sets r.contents, r.isAtEnd and r.pause.
func (r *externalReader) next() (b batch, err error) {
	store := r.set.opts.DB.Store()
	r.contents, r.pause, b.rowsMax = nil, progressInterval, batchItemsMax*skippedRowsPerItem
	b.spans = r.set.opts.DB.TracedCommits().NewBatch("replicate", trace.Client)
	err = r.set.opts.DB.View(func(tx *storage.ReadTx) error {
		last, err := store.LastEtag(tx)
		if err == nil {
			err = r.addCheckpoint(tx, last)
		}
		if err == nil {
			b.Mark, err = r.set.highWaterMark(tx)
		}
		if err != nil {
			return err
		}
		upto := last
		if r.readUpTo < r.backlogEnd {
			upto = r.offeredUpTo
		}
		from := r.readUpTo
		r.bodyTx.Tx = tx
		ended, err := r.collect(tx, &b, upto)
		if errors.Is(err, backpressure.ErrNoRoom) {
			r.readUpTo = from // Ending the batch here could split a transaction.
			return err
		}
		if r.isAtEnd = ended && upto == last; errors.Is(err, errDelayed) {
			err = nil
		} else if !r.isAtEnd {
			r.pause = 0
		}
		r.passCheckpoints(last)
		return err
	})
	b.To.Own, r.isAtEnd = r.readUpTo, r.isAtEnd && b.Items == 0
	return b, err
}

// collect adds the changes up to the given etag to b. ended is false if the batch is full. It
// returns errDelayed at the first change that is younger than r.delay.
func (r *externalReader) collect(tx *storage.ReadTx, b *batch, upto int64) (ended bool, err error) {
	store, now := r.set.opts.DB.Store(), r.set.opts.Now()
	// txStart is the state at the start of the current row's transaction: the etag before the
	// transaction, the size of the batch then, and the estimated time of the transaction's first
	// row.
	var txStart struct {
		before       int64
		items, bytes int
		writtenAt    time.Time
	}
	var boundaries boundaryDetector
	times := writeTimes{reader: r, tx: tx, now: now}
	ended, err = appendChanges(store.ScanFeed(tx, r.readUpTo, bundle.ExternalKinds), b, &r.readUpTo, upto, func(c *bundle.Change) (item bundle.Item, ok bool, err error) {
		if r.delay > 0 {
			writtenAt, err := times.estimate(c)
			if err != nil {
				return item, false, err
			}
			if boundaries.beginsTransaction(c) {
				txStart.before, txStart.items, txStart.bytes, txStart.writtenAt = c.Etag-1, b.Items, len(b.items), writtenAt
			}
			if wait := writtenAt.Add(r.delay).Sub(now); wait > 0 {
				// Also take the earlier rows of this transaction back out of the batch, so that it
				// is delivered as a whole. Not every row that begins a transaction is marked, so do
				// this only if the recorded start is recent enough to belong to the same
				// transaction.
				if r.pause = min(r.pause, wait); writtenAt.Sub(txStart.writtenAt) < transactionSpanMax+r.checkpointInterval() {
					r.readUpTo, b.Items, b.items = txStart.before, txStart.items, b.items[:txStart.bytes]
				}
				return item, false, errDelayed
			}
		}
		if !r.shouldSend(c) {
			return item, false, nil
		}
		vector, err := changevector.Parse(string(c.VectorText()))
		if err != nil {
			return item, false, err
		}
		receiverID := r.receiverID
		if c.Etag <= r.resendUpTo || r.hasLostWrite(vector) {
			receiverID = "" // resend even changes that list the destination as a holder
		}
		if item, ok, err = store.MakeExternalItem(&r.bodyTx, *c, r.senderID, receiverID); ok && len(item.Attachments) > 0 {
			r.allowContents(&item)
		}
		if !r.sendsOrigins {
			item.DropOrigin()
		}
		return item, ok, err
	})
	return ended, err
}

// allowContents adds the hashes of the item's attachments to r.contents, which entitles the
// receiver to request them (see exporter.allowedContents).
func (r *externalReader) allowContents(item *bundle.Item) {
	if r.contents == nil {
		r.contents = map[blob.Hash]bool{}
	}
	for _, a := range item.Attachments {
		r.contents[a.Hash] = true
	}
}

// shouldSend reports whether the flow allows c, and the destination may lack it. The destination is
// known to have c if it said so in response to an offer, or if c was sent under an earlier list of
// paths.
func (r *externalReader) shouldSend(c *bundle.Change) bool {
	id := c.DocumentID()
	if _, isPresent := slices.BinarySearch(r.presentEtags, c.Etag); isPresent || !r.flow.Paths.Allows(id) || r.flow.PreventDeletions && c.IsDelete() {
		return false
	}
	return !slices.ContainsFunc(r.earlierRanges, func(e sentRange) bool { return c.Etag <= e.upto && e.paths.Allows(id) })
}

// checkpointInterval returns the minimum time between two checkpoints. It grows with the delay, so
// that the checkpoints taken during one delay use at most half of checkpointsMax.
func (r *externalReader) checkpointInterval() time.Duration {
	return max(checkpointIntervalMin, r.delay/(checkpointsMax/2))
}

// addCheckpoint records a checkpoint at the given etag, unless the previous one is too recent. If
// nothing was written since the newest pending checkpoint, it updates that checkpoint instead. If
// checkpointsMax are pending, it replaces the newest.
//
// mutation.UseSenderEtagForReplicas is a deliberate bug that only mutation tests enable.
func (r *externalReader) addCheckpoint(tx *storage.ReadTx, last int64) error {
	now := r.set.opts.Now()
	if now.Sub(r.checkpointedAt) < r.checkpointInterval() {
		return nil
	}
	checkpoint := feedCheckpoint{takenAt: now, etag: last, replicaPositions: map[string]int64{}}
	for _, replica := range r.set.replicaIDs()[1:] {
		at, err := r.set.opts.DB.Store().ReplicaPosition(tx, replica)
		if err != nil {
			return err
		}
		if checkpoint.replicaPositions[replica] = min(at.Own, at.Relayed); mutation.Is(mutation.UseSenderEtagForReplicas) {
			checkpoint.replicaPositions[replica] = last
		}
	}
	if n := len(r.pendingCheckpoints); n > 0 && r.pendingCheckpoints[n-1].etag == last {
		r.pendingCheckpoints[n-1].replicaPositions = checkpoint.replicaPositions
		return nil
	}
	r.checkpointedAt, r.pendingCheckpoints = now, append(r.pendingCheckpoints[:min(len(r.pendingCheckpoints), checkpointsMax-1)], checkpoint)
	return nil
}

// passCheckpoints moves the checkpoints that the reader has reached from pendingCheckpoints to
// passedCheckpoints. If that list already has more than inFlightMax entries, each new one replaces
// the newest. last is the last etag of the current snapshot.
func (r *externalReader) passCheckpoints(last int64) {
	for len(r.pendingCheckpoints) > 0 && r.pendingCheckpoints[0].etag <= r.readUpTo {
		checkpoint := r.pendingCheckpoints[0]
		if checkpoint.etag < last {
			checkpoint.requiredEtag = last
		}
		r.pendingCheckpoints = r.pendingCheckpoints[1:]
		r.passedCheckpoints = append(r.passedCheckpoints[:min(len(r.passedCheckpoints), inFlightMax)], checkpoint)
	}
}

// positions returns the destination's position in the feed of each replica of this group, by
// replica ID. safe is the etag up to which the destination has this replica's feed, on two of its
// replicas if it has more than one (see externalAck.Safe). replicated is the etag up to which a
// second replica of this group has this replica's writes.
//
// The positions in the feeds of the other replicas come from the latest passed checkpoint with etag
// <= safe and requiredEtag <= replicated. They are missing if there is no such checkpoint. The call
// removes that checkpoint and the earlier ones.
func (r *externalReader) positions(safe, replicated int64) map[string]int64 {
	upto := map[string]int64{}
	for len(r.passedCheckpoints) > 0 && r.passedCheckpoints[0].etag <= safe && r.passedCheckpoints[0].requiredEtag <= replicated {
		upto, r.passedCheckpoints = r.passedCheckpoints[0].replicaPositions, r.passedCheckpoints[1:]
	}
	upto[r.set.opts.DB.ID()] = safe
	return upto
}

func (r *externalReader) needsOffer() bool {
	return r.readUpTo < r.backlogEnd && r.readUpTo >= r.offeredUpTo
}

// nextOffer returns the next offer, and the etags of its documents. It advances r.offeredUpTo past
// the rows that it has scanned, and keeps the encoded offer within controlBytesMax.
func (r *externalReader) nextOffer() (o offer, etags []int64, err error) {
	r.presentEtags, r.offeredUpTo = r.presentEtags[:0], r.backlogEnd
	rows, bytes := 0, 0
	err = r.set.opts.DB.View(func(tx *storage.ReadTx) error {
		for c, err := range r.set.opts.DB.Store().ScanFeed(tx, r.readUpTo, bundle.NewKinds(bundle.Documents)) {
			if err != nil || c.Etag > r.backlogEnd {
				return err
			}
			v, err := changevector.Parse(string(c.VectorText()))
			if err != nil {
				return err
			}
			if id, version := c.DocumentID(), v.Version().String(); r.shouldSend(&c) && !c.StaysInCluster() {
				o.IDs, o.Vectors, etags = append(o.IDs, id), append(o.Vectors, version), append(etags, c.Etag)
				bytes += escapedByteSizeMax*len(id) + len(version) + escapedByteSizeMax
			}
			if rows++; rows == offerMax || bytes > controlBytesMax/2 {
				r.offeredUpTo = c.Etag
				break
			}
		}
		return nil
	})
	return o, etags, err
}

// writeTimes estimates when the rows of one snapshot were written. Rows must be passed in etag
// order.
type writeTimes struct {
	reader *externalReader
	tx     *storage.ReadTx
	now    time.Time

	nextEtag int64 // nextEtag and nextTime cache the result of findNextLocalWrite.
	nextTime time.Time
}

// estimate returns the modification time of c, or the time of the first checkpoint that includes c
// if that is earlier. A modification time in the future, from a clock that runs ahead, thus cannot
// hold back c and all later changes. Counters and time series have no modification time, but are
// older than the next document that was written on this replica.
func (t *writeTimes) estimate(c *bundle.Change) (time.Time, error) {
	written := t.now
	pending := t.reader.pendingCheckpoints
	if i, _ := slices.BinarySearchFunc(pending, c.Etag, func(checkpoint feedCheckpoint, etag int64) int { return cmp.Compare(checkpoint.etag, etag) }); i < len(pending) {
		written = pending[i].takenAt
	}
	if ticks, ok := c.Ticks(); ok {
		return minTime(written, docrow.TicksToTime(ticks)), nil
	}
	if c.Etag > t.nextEtag {
		if err := t.findNextLocalWrite(c.Etag); err != nil {
			return written, err
		}
	}
	return minTime(written, t.nextTime), nil
}

// findNextLocalWrite sets t.nextEtag and t.nextTime to the etag and the modification time of the
// first document or tombstone after the given etag that was written on this replica. The times of
// replicated documents do not show when they arrived here. If there is none within lookAheadRows,
// nextTime is t.now, and nextEtag marks the end of the search.
func (t *writeTimes) findNextLocalWrite(after int64) error {
	t.nextEtag, t.nextTime = math.MaxInt64, t.now
	rows := 0
	for c, err := range t.reader.set.opts.DB.Store().ScanFeed(t.tx, after, bundle.NewKinds(bundle.Documents, bundle.Tombstones)) {
		if err != nil {
			return err
		}
		v, err := changevector.Parse(string(c.VectorText()))
		if ticks, _ := c.Ticks(); err == nil && v.Latest(t.reader.set.opts.DB.Store().LastWriter()).Etag == c.Etag {
			t.nextEtag, t.nextTime = c.Etag, docrow.TicksToTime(ticks)
			return nil
		}
		if rows++; rows == lookAheadRows || err != nil {
			t.nextEtag = c.Etag
			return err
		}
	}
	return nil
}

func minTime(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
