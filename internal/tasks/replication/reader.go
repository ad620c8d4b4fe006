package replication

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// reader reads the change feed of a database for one other copy.
//
// It has two places in the feed. What was written here goes at once. What came from other copies waits for relayDelay, as they mostly send it themselves; then what the other side still lacks is passed on.
type reader struct {
	db  *database.DB
	now func() time.Time
	at  bundle.Position
	// sent is where the last batch ended. Changes that the other side has already move at alone: that is worth no message.
	sent bundle.Position
	// ripe is the last etag that others' changes may have to be passed on; mark is the one that will be next, at markedAt.
	ripe, mark int64
	markedAt   time.Time
	heldUntil  time.Time // nothing is passed on before
	lookedAt   time.Time // when it was looked last whether all was passed on

	whole          int64  // up to this etag the other side has all changes, also those of other copies, with what was read last
	known, settled string // as told last

	applied     string // Set.appliedTransactions, read before the snapshot of the next batch
	sentApplied string // the last header.Transactions

	early bool // the other side would end the connection at a receipt or a removed revision; it has no use for them

	outside *outside
	told    int64 // of its records

	first    int64 // the last etag at the first look
	complete bool  // all changes up to first were sent

	// stale is set when this copy hands over, and has missed deletes that the other side may have forgotten. The other side has had the changes up to this etag, so
	// those that go to everybody whatever their vectors say stay here: they could bring back what was deleted.
	stale int64

	// Of a mentor (feeding.go):
	feeding             bool // until all is sent
	paced, cutsAnywhere bool
	seen, grown         int64   // the last etag at the last batch, and by how much it had grown then
	buffer              []byte  // of the last paced batch: garbage would make the collector run more often, which clients notice
	offers              bool    // the other side is asked which documents it has
	offered             int64   // up to this etag it was
	had                 []int64 // etags of those that it has, ascending
}

// next returns the next batch for a copy that has what theirs says. ok is false when there is nothing to send or to say.
func (r *reader) next(theirs changevector.Vector) (b batch, ok bool, err error) {
	b.From = r.sent
	err = r.db.View(func(tx *storage.ReadTx) error {
		last, err := r.db.Store().LastEtag(tx)
		if err != nil {
			return err
		}
		r.ripen(last)
		r.first = cmp.Or(r.first, last)
		if r.feeding {
			r.seen = cmp.Or(r.seen, last)
			all, err := r.collectAll(tx, &b, last, theirs)
			if err != nil {
				return err
			}
			if b.Complete = all; all {
				r.feeding, r.whole, r.ripe, r.mark = false, last, last, last
			}
			return r.tell(tx, &b, all, all)
		}
		own, err := r.collect(tx, &b, &r.at.Own, last, func(c *bundle.Change, v changevector.Vector) bool {
			isOwn := r.isOwn(v, theirs)
			b.hasOwn = b.hasOwn || isOwn && !isDecided(v)
			return isOwn || isHiLo(c) && !docstore.Contains(theirs, v)
		})
		if err != nil {
			return err
		}
		relayed := false
		if own && !r.now().Before(r.heldUntil) {
			relayed, err = r.collect(tx, &b, &r.at.Relayed, r.ripe, func(_ *bundle.Change, v changevector.Vector) bool {
				return !r.isOwn(v, theirs) && !docstore.Contains(theirs, v)
			})
			if err != nil {
				return err
			}
		}
		all := relayed && r.ripe == last
		if relayed && !all {
			if all, err = r.hasRest(tx, theirs); err != nil {
				return err
			}
		}
		if all {
			r.whole = last
		}
		b.Complete = r.complete || all || relayed && r.at.Relayed >= r.first
		return r.tell(tx, &b, own, all)
	})
	b.To = r.at
	b.Destinations, r.told = r.outside.since(r.told)
	isAwaited := len(b.Destinations) > 0 || b.To.Relayed != b.From.Relayed && r.outside.sendsAny() // the other side may be the one that sends, see externalReader
	if ok = err == nil && (isAwaited || b.Items > 0 || b.Known != "" || b.Transactions != "" || b.Settled != "" || b.Complete != r.complete); ok {
		r.sent, r.complete = b.To, b.Complete
	}
	return b, ok, err
}

// hasRest tells whether the other side has all of others' changes that may not be passed on yet. It looks now and then, as it reads all changes of a second or so.
func (r *reader) hasRest(tx *storage.ReadTx, theirs changevector.Vector) (bool, error) {
	if r.now().Sub(r.lookedAt) < relayDelay {
		return false, nil
	}
	r.lookedAt = r.now()
	for c, err := range r.db.Store().Feed(tx, r.at.Relayed, bundle.Replicated) {
		if err != nil {
			return false, err
		}
		v, err := changevector.Parse(string(c.VectorText()))
		if err != nil || !r.isOwn(v, theirs) && !docstore.Contains(theirs, v) {
			return false, err
		}
	}
	return true, nil
}

// ripen moves on what may be passed on.
func (r *reader) ripen(last int64) {
	if now := r.now(); now.Sub(r.markedAt) >= relayDelay {
		r.ripe, r.mark, r.markedAt = r.mark, last, now
	}
}

// ripensIn returns when there will be more to pass on, if there is anything.
func (r *reader) ripensIn() (wait time.Duration, ok bool) {
	return max(0, r.markedAt.Add(relayDelay).Sub(r.now())), r.at.Relayed < r.mark || r.mark < r.at.Own
}

// isOwn tells whether a change has a write of this copy that the other one lacks, or something that this copy has received from outside. Each copy writes the documents of cluster-wide transactions itself, and the other one
// may lack the result until it knows the transaction (transactions.go).
func (r *reader) isOwn(v, theirs changevector.Vector) bool {
	isMissing := func(e changevector.Entry) bool { return r.isOwnEntry(e) && !theirs.Includes(e) }
	return slices.ContainsFunc(v, isMissing) || isDecided(v) && !docstore.Contains(theirs, v)
}

// isOwnEntry reports whether e counts what this replica has written or received from outside, in any epoch.
func (r *reader) isOwnEntry(e changevector.Entry) bool {
	tag, id := r.db.Store().Owner()
	return (e.Tag == tag || e.Tag == changevector.ReceivedTag) && changevector.SameReplica(e.DatabaseID, id)
}

// isDecided tells whether only cluster-wide transactions have written what has this vector.
func isDecided(v changevector.Vector) bool {
	return len(v) > 0 && !slices.ContainsFunc(v, func(e changevector.Entry) bool { return e.Tag != docstore.DecisionTag && e.Tag != docstore.OrderTag })
}

// isHiLo reports whether a change is a HiLo document. These are relayed without delay, so a complete
// batch includes them even if they were rewritten after the session began. The receiver relies on
// that when it issues ranges under its plain tag again.
func isHiLo(c *bundle.Change) bool {
	return c.Kind == bundle.Documents && docstore.IsHiLo(c.DocumentID())
}

// collect adds what wanted takes of the changes after *at and up to an etag, and moves *at on. It is false when the batch is full.
func (r *reader) collect(tx *storage.ReadTx, b *batch, at *int64, upto int64, wanted func(*bundle.Change, changevector.Vector) bool) (ended bool, err error) {
	store := r.db.Store()
	return walk(store.Feed(tx, *at, bundle.Replicated), b, at, upto, func(c *bundle.Change) (item bundle.Item, ok bool, err error) {
		v, err := changevector.Parse(string(c.VectorText()))
		if err != nil {
			return item, false, err
		}
		if !wanted(c, v) && (!c.IsLate() || at == &r.at.Own) || r.hasOffered(c.Etag) || c.Etag <= r.stale && (c.IsLate() || isDecided(v)) {
			return item, false, nil
		}
		if r.early && (c.Kind == bundle.Receipts || c.Kind == bundle.RemovedRevisions) {
			return item, false, nil
		}
		return store.ItemOf(tx, *c)
	})
}

// walk adds what pick makes of the changes up to an etag, and moves *at past each. It is false when the batch is full.
func walk(changes iter.Seq2[bundle.Change, error], b *batch, at *int64, upto int64, pick func(*bundle.Change) (bundle.Item, bool, error)) (ended bool, err error) {
	var c bundle.Change // one for all, as pick makes it escape
	rows := 0
	for c, err = range changes {
		if err != nil {
			return false, err
		}
		if c.Etag > upto {
			break
		}
		if rows++; b.isFull(c.BeginsCommand(), rows) {
			return false, nil
		}
		item, ok, err := pick(&c)
		if err != nil {
			return false, err
		}
		if *at = c.Etag; ok {
			b.items = bundle.AppendItem(b.items, &item)
			b.Items++
		}
	}
	*at = max(*at, upto)
	return true, nil
}

// isFull tells whether the batch has to end before a change, which may begin a transaction, and is the last of so many rows that were looked at.
func (b *batch) isFull(begins bool, rows int) bool {
	if b.Items >= transactionItemsMax || len(b.items) >= transactionBytesMax || b.rowsMax > 0 && rows > transactionItemsMax*skippedPerItem {
		return true
	}
	if !begins && !b.cutsAnywhere && (b.Items > 0 || b.rowsMax == 0) {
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

// tell adds what the other side has with this batch: all that was written here, and where all was passed on, all that this copy has of others.
func (r *reader) tell(tx *storage.ReadTx, b *batch, own, all bool) error {
	settled, err := r.db.Store().Settled(tx)
	if err != nil {
		return err
	}
	if text := settled.String(); text != r.settled { // ahead of the rows: a document may have been made anew after its tombstone was forgotten
		r.settled, b.Settled = text, text
	}
	if !own {
		return nil
	}
	if all && r.applied != r.sentApplied {
		r.sentApplied, b.Transactions = r.applied, r.applied
	}
	known, err := r.db.Store().Known(tx)
	if err != nil {
		return err
	}
	if !all {
		known = slices.DeleteFunc(known, func(e changevector.Entry) bool { return !r.isOwnEntry(e) })
	}
	if text := known.String(); text != r.known && (all || b.Items > 0) {
		r.known, b.Known = text, text
	}
	return nil
}
