package replication

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// reader reads the change feed of a database on behalf of one other replica, the receiver.
//
// It keeps two positions in the feed. Local writes are sent at once. Changes that came from other
// replicas wait for relayDelay, because those replicas usually send them directly. After the delay,
// the reader relays whatever the receiver still lacks.
type reader struct {
	db     *database.DB
	now    func() time.Time
	bodyTx docstore.MeteredTx // the current snapshot, for reading documents

	// how far the feed has been read, for local writes (Own) and for relayed changes (Relayed)
	readPos bundle.Position
	// sentPos is the position at which the last batch ended. Skipping changes that the receiver
	// already has advances r.readPos but not r.sentPos, because that alone does not justify a
	// message.
	sentPos bundle.Position
	// Changes of other replicas may be relayed up to the etag relayUpTo. nextRelayUpTo was the last
	// etag at the time relayAdvancedAt, and becomes the limit relayDelay later.
	relayUpTo, nextRelayUpTo int64
	relayAdvancedAt          time.Time
	relayPausedUntil         time.Time // nothing is relayed before this time
	checkedAt                time.Time // when receiverHasHeldBackChanges last scanned the feed
	reachedEndAt             time.Time // when the reader last read all local writes

	// earlierKnown was this replica's known vector at earlierKnownAt; see detectStalledReceiver.
	earlierKnown      changevector.Vector
	earlierKnownAt    time.Time
	isReceiverStalled bool

	// caughtUpTo is the etag up to which the receiver has all changes, including relayed ones, once
	// it has stored the last batch that was read.
	caughtUpTo             int64
	sentKnown, sentSettled string // the vectors last sent

	// appliedTxVector is the change vector of the cluster-wide transactions that all replicas have
	// applied (see Set.SetAppliedTransactions). The session sets it before the snapshot of the next
	// batch is opened.
	appliedTxVector     string
	sentAppliedTxVector string // the last batchHeader.Transactions

	refillState func() RefillState // Options.RefillState; may be nil
	sentRefill  RefillState        // the last batchHeader.Refill
	// refillsReceiver makes the initial changes extend to the end of the feed. The receiver would otherwise
	// lack every version of the rows that were written again during the session.
	refillsReceiver bool

	// isOldBuild is true if the receiver is an old build that has no use for receipts and removed
	// revisions, and would disconnect if it got them.
	isOldBuild  bool
	skipsDamage bool // see Set.SkipDamage

	external    *externalState
	sentRecords int64 // sequence number of the last destination record sent

	initialEtag        int64 // the last etag at the start of the session
	sentInitialChanges bool  // all changes up to initialEtag have been sent

	// If sendsLateRevisions is set, the late revisions after the etag lateRevisionsFrom are sent with
	// the local writes; see sendsLate.
	sendsLateRevisions bool
	lateRevisionsFrom  int64

	// staleUpTo is set if this replica is handing over, and has missed deletes whose tombstones the
	// receiver may have purged. It is the etag up to which the receiver already knows this
	// replica's writes. Up to that etag, the reader withholds two kinds of changes that it would
	// normally send even so, because they could resurrect deleted documents: late changes (see
	// bundle.Change.IsLate) and the results of cluster-wide transactions.
	staleUpTo int64

	// The fields below are used by a mentor; see feeding.go.
	feeding bool // true until everything has been sent
	// paced and splitsTransactions apply to the next batch: it is kept small, and may then end
	// within a transaction.
	paced, splitsTransactions    bool
	previousLastEtag, etagGrowth int64 // the last etag at the previous batch, and its growth since the batch before
	// buffer is reused by paced batches, because more frequent garbage collection would affect
	// clients.
	buffer       []byte
	sendsOffers  bool    // ask the receiver which documents it has before sending them
	offeredUpTo  int64   // documents up to this etag have been offered
	presentEtags []int64 // ascending etags of offered documents that the receiver has
}

// next returns the next batch for a receiver whose known vector is peerKnown. ok is false if the
// batch has neither changes nor new header information.
//
// A regular source makes two passes over the feed: first for the changes that it must send
// directly, and then, if those all fit, for the changes that are due to be relayed. A mentor makes
// a single pass (see collectAll).
func (r *reader) next(peerKnown changevector.Vector) (b batch, ok bool, err error) {
	b.From = r.sentPos
	if r.refillState != nil {
		b.Refill = r.refillState()
	}
	if !r.sendsLateRevisions && r.db.Store().Config().ReplicatesRetention {
		r.sendsLateRevisions, r.lateRevisionsFrom = true, r.readPos.Own
	}
	b.spans = r.db.TracedCommits().NewBatch("replicate", trace.Client)
	err = r.db.View(func(tx *storage.ReadTx) error {
		last, err := r.db.Store().LastEtag(tx)
		if err != nil {
			return err
		}
		r.advanceRelayLimit(last)
		if err := r.detectStalledReceiver(tx, peerKnown); err != nil {
			return err
		}
		r.initialEtag = cmp.Or(r.initialEtag, last)
		isEndOfRefill := r.refillsReceiver && !r.sentInitialChanges && r.relayUpTo >= r.initialEtag
		if r.isReceiverStalled || isEndOfRefill {
			r.relayUpTo, r.nextRelayUpTo = last, last
		}
		if r.feeding {
			r.previousLastEtag = cmp.Or(r.previousLastEtag, last)
			allDone, err := r.collectAll(tx, &b, last, peerKnown)
			if err != nil {
				return err
			}
			if b.Complete = allDone; allDone {
				r.feeding, r.caughtUpTo, r.relayUpTo, r.nextRelayUpTo = false, last, last, last
			}
			return r.addVectors(tx, &b, allDone, allDone)
		}
		directDone, err := r.collect(tx, &b, &r.readPos.Own, last, func(c *bundle.Change, v changevector.Vector) bool {
			isDirect := r.mustSendDirectly(v, peerKnown)
			b.hasLocalWrites = b.hasLocalWrites || isDirect && !isClusterTxOnly(v)
			return isDirect || isHiLo(c) && !changevector.ContainsLocalWrites(peerKnown, v)
		})
		if err != nil {
			return err
		}
		if directDone {
			r.reachedEndAt = r.now()
		}
		relayDone := false
		if directDone && !r.now().Before(r.relayPausedUntil) {
			relayDone, err = r.collect(tx, &b, &r.readPos.Relayed, r.relayUpTo, func(_ *bundle.Change, v changevector.Vector) bool {
				return !r.mustSendDirectly(v, peerKnown) && !changevector.ContainsLocalWrites(peerKnown, v)
			})
			if err != nil {
				return err
			}
		}
		allDone := relayDone && r.relayUpTo == last
		if relayDone && !allDone {
			if allDone, err = r.receiverHasHeldBackChanges(tx, peerKnown); err != nil {
				return err
			}
		}
		if allDone {
			r.caughtUpTo = last
			r.isReceiverStalled = false
		}
		// After a refill or a promotion, the receiver first needs the changes that led to it.
		if r.sentRefill != Intact && b.Refill != AwaitsRefill && !allDone {
			b.Refill = r.sentRefill
		}
		hasInitialChanges := relayDone && r.readPos.Relayed >= r.initialEtag && !r.refillsReceiver
		b.Complete = r.sentInitialChanges || allDone || hasInitialChanges
		return r.addVectors(tx, &b, directDone, allDone)
	})
	b.To = r.readPos
	b.Complete = b.Complete && !r.skipsDamage
	b.Destinations, r.sentRecords = r.external.recordsSince(r.sentRecords)
	// Send even a batch without changes if it has destination records, or if it advances the
	// position while external replication is active: the receiver may be the replica that sends to
	// a destination, and its checkpoints need its position in this feed (see externalReader).
	isNeededForDestinations := len(b.Destinations) > 0 || b.To.Relayed != b.From.Relayed && r.external.sendsAny()
	if ok = err == nil && (isNeededForDestinations || b.Items > 0 || b.Known != "" || b.Transactions != "" || b.Settled != "" ||
		b.Complete != r.sentInitialChanges || b.Refill != r.sentRefill); ok {
		r.sentRefill = b.Refill
		r.sentPos, r.sentInitialChanges = b.To, b.Complete
	}
	return b, ok, err
}

// receiverHasHeldBackChanges reports whether the receiver already has all changes of other replicas
// that are still held back by the relay delay. That requires reading about a second of changes, so
// it checks at most once per relayDelay, and returns false in between.
func (r *reader) receiverHasHeldBackChanges(tx *storage.ReadTx, peerKnown changevector.Vector) (bool, error) {
	if r.now().Sub(r.checkedAt) < relayDelay {
		return false, nil
	}
	r.checkedAt = r.now()
	for c, err := range r.feed(tx, r.readPos.Relayed) {
		if err != nil {
			return false, err
		}
		v, err := changevector.Parse(string(c.VectorText()))
		if err != nil || !r.mustSendDirectly(v, peerKnown) && !changevector.ContainsLocalWrites(peerKnown, v) {
			return false, err
		}
	}
	return true, nil
}

// advanceRelayLimit advances relayUpTo once per relayDelay.
func (r *reader) advanceRelayLimit(last int64) {
	if now := r.now(); now.Sub(r.relayAdvancedAt) >= relayDelay {
		r.relayUpTo, r.nextRelayUpTo, r.relayAdvancedAt = r.nextRelayUpTo, last, now
	}
}

// timeUntilRelay returns the time until the relay limit advances. ok is false if no changes are
// waiting to be relayed.
func (r *reader) timeUntilRelay() (wait time.Duration, ok bool) {
	return max(0, r.relayAdvancedAt.Add(relayDelay).Sub(r.now())), r.readPos.Relayed < r.nextRelayUpTo || r.nextRelayUpTo < r.readPos.Own
}

// mustSendDirectly reports whether this replica is responsible for sending a change at once. That
// is the case if the receiver lacks a write in v that this replica made or received from outside
// the group. It is also the case for the results of cluster-wide transactions: every replica writes
// these results itself, but the receiver may lack them until its known vector covers the
// transaction (see cluster_tx.go).
func (r *reader) mustSendDirectly(v, peerKnown changevector.Vector) bool {
	isMissing := func(e changevector.Entry) bool { return r.isLocalEntry(e) && !peerKnown.Includes(e) }
	return slices.ContainsFunc(v, isMissing) || isClusterTxOnly(v.Local()) && !changevector.ContainsLocalWrites(peerKnown, v)
}

// isLocalEntry reports whether e counts what this replica has written or received from outside the
// group, in any epoch.
func (r *reader) isLocalEntry(e changevector.Entry) bool {
	tag, id := r.db.Store().LastWriter()
	return (e.Tag == tag || e.Tag == changevector.ReceivedTag) && changevector.SameReplica(e.DatabaseID, id)
}

// isClusterTxOnly reports whether v has only entries of cluster-wide transactions.
func isClusterTxOnly(v changevector.Vector) bool {
	return len(v) > 0 && !slices.ContainsFunc(v, func(e changevector.Entry) bool { return !changevector.IsClusterTxEntry(e) })
}

// isHiLo reports whether a change is a HiLo document, which records the ranges of IDs that were
// issued to clients. These are relayed without delay, so a batch that is marked Complete includes
// them even if they were rewritten after the session began. The receiver relies on that: until it
// has caught up, it adds random letters to the node tag in the IDs that it issues, and afterwards
// it assumes that it knows all earlier ranges (see server.Server.HiLoTag).
func isHiLo(c *bundle.Change) bool {
	return c.Kind == bundle.Documents && version.IsHiLo(c.DocumentID())
}

// collect adds to b the changes in (*at, upto] accepted by the predicate, and advances *at. It
// returns false if it stopped because the batch is full.
//
// The pointer is either &r.readPos.Own or &r.readPos.Relayed. collect also adds the late changes that
// sendsLate selects for that pass. It never adds the changes that r.presentEtags, r.staleUpTo or
// r.isOldBuild rule out.
func (r *reader) collect(
	tx *storage.ReadTx, b *batch, at *int64, upto int64, wanted func(*bundle.Change, changevector.Vector) bool,
) (ended bool, err error) {
	store := r.db.Store()
	r.bodyTx.Tx = tx
	return appendChanges(r.feed(tx, *at), b, at, upto, func(c *bundle.Change) (item bundle.Item, ok bool, err error) {
		v, err := changevector.Parse(string(c.VectorText()))
		if err != nil {
			return item, false, err
		}
		if !wanted(c, v) && !r.sendsLate(c, at) || r.isPresent(c.Etag) ||
			c.Etag <= r.staleUpTo && (c.IsLate() || isClusterTxOnly(v)) {
			return item, false, nil
		}
		if r.isOldBuild && (c.Kind == bundle.Receipts || c.Kind == bundle.RemovedRevisions) {
			return item, false, nil
		}
		item, ok, err = store.MakeItem(&r.bodyTx, *c)
		if r.skipsDamage && fault.Of(err) == fault.Corrupt {
			return item, false, nil
		}
		return item, ok, err
	})
}

// sendsLate reports whether the pass that advances *at sends a change although the receiver's known
// vector covers it; see bundle.Change.IsLate.
//
// A late revision can be part of a client's write, which a write concern waits for, so it is sent with
// the local writes. Other late changes only result from merging, and are relayed. So are the revisions
// that an earlier session has passed, because its build may not have sent them, and all revisions while
// each receiver applies retention itself, because a revision that overtakes others changes the result.
func (r *reader) sendsLate(c *bundle.Change, at *int64) bool {
	if !c.IsLate() {
		return false
	}
	isNewRevision := c.Kind == bundle.Revisions && c.Etag > r.lateRevisionsFrom
	isDirect := isNewRevision && !r.feeding && r.sendsLateRevisions
	return isDirect == (at == &r.readPos.Own)
}

// appendChanges appends to b the items that toItem returns for the changes up to an etag, and
// advances *at past each change. It returns false if it stopped because the batch is full.
func appendChanges(
	changes iter.Seq2[bundle.Change, error], b *batch, at *int64, upto int64, toItem func(*bundle.Change) (bundle.Item, bool, error),
) (ended bool, err error) {
	var c bundle.Change // declared once, because toItem makes it escape to the heap
	var boundaries boundaryDetector
	rows := 0
	for c, err = range changes {
		if err != nil {
			return false, err
		}
		if c.Etag > upto {
			break
		}
		if rows++; b.isFull(boundaries.beginsTransaction(&c), rows) {
			return false, nil
		}
		item, ok, err := toItem(&c)
		if err != nil {
			return false, err
		}
		if *at = c.Etag; ok {
			b.traceNextItem(c.Etag)
			b.items = bundle.AppendItem(b.items, &item)
			b.Items++
		}
	}
	*at = max(*at, upto)
	return true, nil
}

// boundaryDetector finds the starts of transactions in consecutive changes of a feed.
//
// The first row of a transaction is marked. A later write may replace that row, so its revision,
// which has the next etag, is marked too. The second mark counts only if the first is gone.
type boundaryDetector struct {
	revisionEtag int64 // the etag after the last marked row that is not a revision
}

func (d *boundaryDetector) beginsTransaction(c *bundle.Change) bool {
	if !c.BeginsCommand() {
		return false
	}
	if c.Kind == bundle.Revisions {
		return c.Etag != d.revisionEtag
	}
	d.revisionEtag = c.Etag + 1
	return true
}

// isFull reports whether the batch must end before the next change. beginsTransaction indicates
// that the change starts a transaction, and rows is the number of rows scanned, including this one.
//
// The hard limits (transactionItemsMax and transactionBytesMax) apply anywhere. The ordinary limits
// apply only between transactions, so that the receiver applies each transaction atomically. There
// are two exceptions: a batch with splitsTransactions set, and a batch with a limit on rows that is
// still empty, and so has no transaction to split.
func (b *batch) isFull(beginsTransaction bool, rows int) bool {
	if b.Items >= transactionItemsMax || len(b.items) >= transactionBytesMax || b.rowsMax > 0 && rows > transactionItemsMax*skippedRowsPerItem {
		return true
	}
	if !beginsTransaction && !b.splitsTransactions && (b.Items > 0 || b.rowsMax == 0) {
		return false
	}
	if b.rowsMax > 0 && rows > b.rowsMax {
		return true
	}
	if b.itemsMax > 0 {
		return b.Items >= b.itemsMax || len(b.items) >= b.itemsMax*pacedItemBytes
	}
	return b.Items >= batchItemsMax || len(b.items) >= batchBytesMax
}

// addVectors adds to the header of b the vectors that have changed. If directDone is set, the batch
// completes the local writes, so Known covers them. If allDone is also set, everything has been
// relayed, so Known is this replica's entire known vector.
func (r *reader) addVectors(tx *storage.ReadTx, b *batch, directDone, allDone bool) error {
	own, err := readVectors(tx, r.db.Store())
	if err != nil {
		return err
	}
	// After a long absence, this replica lacks writes that the others have settled without it. It
	// must not claim to have applied them, or its revisions would pass their removal records.
	known, settled := own.known, own.settled
	if !changevector.ContainsLocalWrites(known, settled) {
		settled = changevector.Intersect(known, settled)
	}
	// The settled vector must arrive no later than the rows. A document may have been recreated
	// after this replica purged its tombstone, so that the new change vector does not contain the
	// tombstone's. A receiver that still has the tombstone disregards it only if it knows that the
	// tombstone is settled (see docstore.Store.Apply).
	if text := settled.String(); text != r.sentSettled {
		r.sentSettled, b.Settled = text, text
	}
	if !directDone || r.skipsDamage {
		return nil
	}
	// A replica that has lost the results of transactions must not report them as sent. They would
	// become settled, and a census would delete them from files that are found again.
	if allDone && b.Refill != AwaitsRefill && r.appliedTxVector != r.sentAppliedTxVector {
		r.sentAppliedTxVector, b.Transactions = r.appliedTxVector, r.appliedTxVector
	}
	if !allDone {
		known = slices.DeleteFunc(known, func(e changevector.Entry) bool { return !r.isLocalEntry(e) })
	}
	// A change of Known alone is worth a batch once per relayDelay, when the relay position has
	// moved. Otherwise a document that is always rewritten before it is due to be relayed would
	// keep the receiver's known vector from advancing.
	if text := known.String(); text != r.sentKnown && (allDone || b.Items > 0 || r.readPos.Relayed != r.sentPos.Relayed) {
		r.sentKnown, b.Known = text, text
	}
	return nil
}
