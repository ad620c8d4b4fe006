package replication

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// feedStep performs one step of feeding a replica as its mentor: it waits for the pacer, and sends
// one batch. If an earlier mentor may have sent some of the next documents, it first sends an offer
// to find out which.
func (s *session) feedStep(ctx context.Context) error {
	pacer, r := s.set.opts.Pacer, &s.reader
	paced := s.mentoring.Mentor != "" && s.set.pace(ctx, s.member.Tag)
	// The cluster may have designated another mentor while pace was waiting.
	if err := errors.Join(ctx.Err(), s.checkMentoring()); err != nil {
		return err
	}
	r.paced, r.splitsTransactions = paced, s.mentoring.IsNew
	if r.sendsOffers && r.readPos.Relayed >= r.offeredUpTo {
		if err := s.sendOffer(ctx); err != nil {
			return err
		}
	}
	start := s.set.opts.Now()
	b, ok, err := s.nextBatch(ctx)
	if err == nil && ok {
		err = s.sendBatch(ctx, &b)
	}
	if paced {
		// Charge the pacer only for the backlog's share of the batch, which is pacedItems of
		// pacedItems + r.etagGrowth. The rest makes up for new writes, which would also be sent to
		// a regular member.
		pacer.spend(s.set.opts.Now().Sub(start) * pacedItems / time.Duration(r.etagGrowth+pacedItems))
	}
	if !r.feeding {
		r.buffer, r.presentEtags = nil, nil
		s.updateState(func(st *LinkState) { st.Feeding = false })
	}
	return err
}

// collectAll is the mentor's version of collect. It makes a single pass over everything that the
// receiver lacks, including other replicas' writes, and needs no relay delay because no other
// source is sending. last is the last etag of tx, and ended reports whether the batch reaches it.
func (r *reader) collectAll(tx *storage.ReadTx, b *batch, last int64, peerKnown changevector.Vector) (ended bool, err error) {
	upto := last
	// Stop making offers when at most offerMax changes are left. Under load there are always some
	// new writes after the last offer, so the feeding would otherwise never reach the end.
	if r.sendsOffers && last-r.offeredUpTo > offerMax {
		upto = r.offeredUpTo
	} else {
		r.sendsOffers = false
	}
	// A paced batch is enlarged by the number of writes since the previous batch, so that the
	// receiver catches up at any write rate.
	r.etagGrowth, r.previousLastEtag = min(last-r.previousLastEtag, transactionItemsMax), last
	if b.rowsMax = batchItemsMax * skippedRowsPerItem; r.paced {
		b.itemsMax, b.splitsTransactions = pacedItems+int(r.etagGrowth), r.splitsTransactions
		b.rowsMax, b.items = b.itemsMax*skippedRowsPerItem, r.buffer[:0]
		defer func() { r.buffer = b.items }()
	}
	ended, err = r.collect(tx, b, &r.readPos.Relayed, upto, func(_ *bundle.Change, v changevector.Vector) bool {
		return !changevector.ContainsLocalWrites(peerKnown, v)
	})
	r.readPos.Own = max(r.readPos.Own, r.readPos.Relayed)
	return ended && upto == last, err
}

// offer lists the IDs and change vectors of documents that the source is about to send. It lets a
// new mentor find out how far the previous one got. The previous mentor's position cannot be used
// for that, because etags are local to a replica, and neither can the receiver's known vector,
// because it advances only at the end of the feed.
type offer struct{ IDs, Vectors []string }

// sendOffer asks which of the next documents the receiver already has, so that they need not be
// read or sent.
func (s *session) sendOffer(ctx context.Context) error {
	nextOffer, etags, err := s.reader.nextOffer(s.peerKnown)
	if err != nil || len(etags) == 0 {
		return err
	}
	s.inFlight++
	if err := sendJSON(s.conn, offerKind, nextOffer); err != nil {
		return s.preferRemoteError(err)
	}
	for s.offerResponse = nil; s.inFlight > 0; {
		if err := s.await(ctx, nil); err != nil {
			return err
		}
	}
	if len(s.offerResponse) != len(etags) {
		return bundle.InvalidItem("the response does not match the offered documents")
	}
	for i, has := range s.offerResponse {
		if has != 0 {
			s.reader.presentEtags = append(s.reader.presentEtags, etags[i])
		}
	}
	return nil
}

// nextOffer returns the next offer, and the etags of its documents. It omits the documents that
// peerKnown covers, and those for which an equal change vector would not prove that the receiver
// has the change (see bundle.Change.IsLate).
func (r *reader) nextOffer(peerKnown changevector.Vector) (o offer, etags []int64, err error) {
	r.presentEtags = r.presentEtags[:0]
	err = r.db.View(func(tx *storage.ReadTx) (err error) {
		if r.offeredUpTo, err = r.db.Store().LastEtag(tx); err != nil {
			return err
		}
		rows := 0
		for c, err := range r.db.Store().ScanFeed(tx, r.readPos.Relayed, bundle.NewKinds(bundle.Documents)) {
			if err != nil {
				return err
			}
			v, err := changevector.Parse(string(c.VectorText()))
			if err != nil {
				return err
			}
			if !changevector.ContainsLocalWrites(peerKnown, v) && !c.IsLate() {
				o.IDs, o.Vectors, etags = append(o.IDs, c.DocumentID()), append(o.Vectors, string(c.VectorText())), append(etags, c.Etag)
			}
			if rows++; rows == offerMax {
				r.offeredUpTo = c.Etag
				break
			}
		}
		return nil
	})
	return o, etags, err
}

// isPresent reports whether the receiver, in its response to an offer, reported that it has the
// change with the given etag.
func (r *reader) isPresent(etag int64) bool {
	_, ok := slices.BinarySearch(r.presentEtags, etag)
	return ok
}

// handleOffer determines which of the offered documents are stored here.
func (r *receiver) handleOffer(message []byte) (a ack, err error) {
	var o offer
	if json.Unmarshal(message, &o) != nil || len(o.IDs) != len(o.Vectors) || len(o.IDs) == 0 || len(o.IDs) > offerMax {
		return a, bundle.InvalidItem("the offer cannot be read")
	}
	a.Has = make([]byte, len(o.IDs))
	return a, r.set.opts.DB.View(func(tx *storage.ReadTx) error {
		for i, id := range o.IDs {
			d, ok, err := r.set.opts.DB.Store().Get(tx, id)
			if _, inConflict := errors.AsType[*docstore.InConflictError](err); err != nil && !inConflict {
				return err
			}
			if ok && d.ChangeVector == o.Vectors[i] {
				a.Has[i] = 1
			}
		}
		return nil
	})
}
