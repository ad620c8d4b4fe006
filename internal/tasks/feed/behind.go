package feed

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// A cut that covers a version covers the older ones, too. The list beyond does not, nor does an etag. So a replica that lacks a version which was handled may deliver an older one, and
// if the newer one were passed over when it arrives, the consumer would be left with the old state. Such a replica waits a moment, and then takes those claims back.

// catchUp returns when the replica has all in p.reach, or p claims no more than it has.
func (p *position) catchUp(db *database.DB) error {
	known, isBehind, err := p.awaitReach(context.Background(), db, behindPatience, behindWaitMax)
	if isBehind {
		p.retract(known, db.ID())
	}
	return err
}

// AwaitHandled is for a consumer that minds a repeat more than a delay, before Open. It returns when the replica has the versions that a position has handled last, or when none of
// them has arrived for some seconds. Errors are those of ctx and Open.
func AwaitHandled(ctx context.Context, db *database.DB, source Source, text string) error {
	p, err := decode(text)
	if err == nil && source.hasParts() { // then its cuts, too, hold only as far as the replica has come
		err = db.View(func(tx *storage.ReadTx) error {
			writers, err := writersIn(tx, db.Store())
			for _, c := range p.cuts {
				p.reach = changevector.Merge(p.reach, only(c.done, writers))
			}
			return err
		})
	}
	if err == nil {
		_, _, err = p.awaitReach(ctx, db, handledPatience, handledWaitMax)
	}
	return err
}

// awaitReach waits for all in p.reach while it arrives. If it gives up, it returns what the replica knows.
func (p *position) awaitReach(ctx context.Context, db *database.DB, patience, most time.Duration) (known vector, isBehind bool, err error) {
	began := time.Now()
	moved, progress := began, int64(-1)
	for len(p.reach) > 0 && !planted.Is(planted.TrustBehind) && ctx.Err() == nil {
		var received int64
		if err := db.View(func(tx *storage.ReadTx) (err error) {
			if known, err = knownIn(tx, db.Store()); err == nil {
				received, err = p.received(tx, db.Store(), known)
			}
			return err
		}); err != nil || docstore.Contains(known, p.reach) {
			return nil, false, err
		}
		if received != progress {
			moved, progress = time.Now(), received
		}
		if time.Since(moved) >= patience || time.Since(began) >= most {
			return known, true, nil
		}
		<-time.After(behindPatience / 50) // rare and short, and not all that is waited for rings a bell
	}
	return nil, false, ctx.Err()
}

// received returns a number that grows while what the replica lacks is arriving.
func (p *position) received(tx storage.Tx, store *bundle.Store, known vector) (sum int64, err error) {
	for _, e := range p.reach {
		if has := known.Etag(e.Tag, e.DatabaseID); !known.Includes(e) {
			at, err := store.PositionOf(tx, e.DatabaseID)
			if err != nil {
				return 0, err
			}
			sum += has + at.Own
		}
	}
	return sum, nil
}

// retract has all delivered again that a replica may lack, and no cut covers.
func (p *position) retract(known vector, replica string) {
	p.beyond = slices.DeleteFunc(p.beyond, func(v vector) bool { return !docstore.Contains(known, only(v, p.reach)) })
	p.read = slices.DeleteFunc(p.read, func(e changevector.Entry) bool { return !changevector.SameReplica(e.DatabaseID, replica) })
	p.reach = withoutZeros(changevector.Least(p.reach, known))
}

// only returns the entries of v of those replicas that another vector names.
func only(v, replicas vector) vector {
	return slices.DeleteFunc(slices.Clone(v), func(e changevector.Entry) bool { return replicas.Etag(e.Tag, e.DatabaseID) == 0 })
}

// writersIn returns a vector that names those of whose writes all replicas learn how far they have them. Others, as in imported versions, nobody waits for.
func writersIn(tx storage.Tx, store *bundle.Store) (vector, error) {
	known, err := store.Known(tx)
	if err != nil {
		return nil, err
	}
	made, err := store.Made(tx)
	isFormer := func(e changevector.Entry) bool { return e.Tag != docstore.DecisionTag && e.Tag != docstore.OrderTag }
	return changevector.Merge(known, slices.DeleteFunc(made, isFormer)), err
}

// isFinal tells whether a step stays handled whoever takes over, so that a bookmark may pass it. read is the etag of this replica in the position.
func (p *position) isFinal(s Source, step *step, with *parser, read int64) (bool, error) {
	v, waits, err := p.waits(s, step, with)
	if err != nil || waits && step.etag > read {
		return false, err
	}
	return v.vector == nil || v.local || covered(p.cuts, v) || !docstore.Contains(p.reach, v.vector), nil
}

// raise returns the merge of top and v, in the memory of top if it names all replicas.
func raise(top, v vector) vector {
	for _, e := range v {
		i := slices.IndexFunc(top, func(t changevector.Entry) bool { return sameReplica(t, e) })
		if i >= 0 {
			top[i].Etag = max(top[i].Etag, e.Etag)
		} else if len(top) < namesMax {
			top = top.With(e.Tag, e.Etag, e.DatabaseID)
		}
	}
	return top
}
