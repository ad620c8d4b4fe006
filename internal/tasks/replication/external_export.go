package replication

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/documents/blob"
)

// exporter is the sending half of an exchange.
type exporter struct {
	*exchange
	reader       externalReader
	spans        sentSpans
	memory       *sessionMemory
	lastAck      externalAck // the latest acknowledgement
	requestsSent int         // number of batches and offers (see sendOffer) sent
	sentUpTo     int64       // etag at which the last batch ended
	// furthestReceived is how far this replica had received the remote replica's feed, through any
	// task, when the session began. Each batch carries it, so that the remote replica can detect
	// that it was rolled back (see epochGuard.verifyExternal).
	furthestReceived int64
	// allowedContents has one entry per unacknowledged batch or offer, oldest first, with the blobs
	// that its items refer to. The receiver may request only the blobs in the first entry, so that
	// it cannot obtain the attachments of documents outside its paths.
	allowedContents []map[blob.Hash]bool
	unackedRows     []int64 // the number of changes for each entry of allowedContents
}

func newExporter(x *exchange) *exporter { return &exporter{exchange: x} }

// run waits for the receiver's first acknowledgement, which says where to resume, and then sends
// changes until an error occurs. When it returns, it leaves the reader's pending checkpoints in the
// peer, where the next session finds them.
func (e *exporter) run(ctx context.Context) error {
	select {
	case e.lastAck = <-e.acks:
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := e.set.epochs.verifyExternal(ctx, e.lastAck.Furthest); err != nil {
		return err
	}
	if err := e.start(); err != nil {
		return err
	}
	e.memory = e.set.newSessionMemory("outgoing external replication")
	defer e.memory.close()
	e.reader.bodyTx.Reserve = e.memory.reserveBody
	e.spans = sentSpans{peer: e.remoteHello.Database + "/" + e.remoteHello.Tag, peerTraces: e.remoteHello.Traces}
	defer e.spans.abort()
	defer e.updatePeer(func(p *peer) { p.checkpoints = e.reader.pendingCheckpoints })
	for {
		pause, err := e.step(ctx)
		if err != nil {
			return err
		}
		if err := e.await(ctx, pause); err != nil {
			return err
		}
	}
}

// start determines where to resume: at the group's saved position for the destination, or at the
// position that the remote replica reports, if that is further. It then prepares the reader.
func (e *exporter) start() error {
	db := e.set.opts.DB
	at, earlierRanges := e.set.external.resume(e.peer, e.outFlow.Paths)
	last, err := readLastEtag(db)
	if err != nil {
		return err
	}
	if e.furthestReceived, err = e.readFurthest(); err != nil {
		return err
	}
	// The reader may skip changes without sending a batch, because the destination seems to have
	// them. Record the high-water mark from the destination's hello (see external_rollback.go), so
	// that a later session notices if the destination has lost those changes.
	if e.remoteHello.Mark != nil {
		e.recordMark(*e.remoteHello.Mark)
	}
	// Ignore the first acknowledgement if it is invalid: it answers requests that were not sent, or
	// its position is out of range. A position beyond the local last etag means that older files
	// were restored here.
	if e.lastAck.Answered != 0 || e.lastAck.Stored < 0 || e.lastAck.Stored > last {
		e.lastAck = externalAck{}
	}
	if e.lastAck.Safe = min(e.lastAck.Safe, e.lastAck.Stored); e.lastAck.Stored > at {
		at, e.sentUpTo = e.lastAck.Stored, e.lastAck.Stored
	}
	e.reader = externalReader{
		set: e.set, flow: *e.outFlow, delay: e.session.Delay, earlierRanges: earlierRanges, readUpTo: min(at, last), senderID: digest(db.GroupID()),
		receiverID:   digest(e.remoteHello.GroupID),
		sendsOrigins: e.remoteHello.Origins, hasLostWrite: e.lostWritePredicate(),
	}
	// Offer a long backlog before sending it: the receiver may already have much of it, from
	// another sender or a backup.
	if !e.lastAck.IsEmpty && last-at > offerMax {
		e.reader.backlogEnd = last
	}
	e.updatePeer(func(p *peer) { e.reader.pendingCheckpoints, p.checkpoints = p.checkpoints, nil })
	return e.beginResendIfRolledBack(last)
}

// step sends the next batch or offer, if there is one and fewer than inFlightMax are
// unacknowledged. It returns how long the caller should wait for a write or an acknowledgement
// before the next step; 0 means not at all.
func (e *exporter) step(ctx context.Context) (pause time.Duration, err error) {
	r := &e.reader
	defer e.recordProgress()
	if e.requestsSent-e.lastAck.Answered >= inFlightMax {
		return progressInterval, nil
	}
	if r.needsOffer() {
		return 0, e.sendOffer(ctx)
	}
	defer e.memory.work.Release()
	b, err := r.next()
	for errors.Is(err, backpressure.ErrNoRoom) {
		if err = e.memory.work.Wait(ctx); err == nil {
			b, err = r.next()
		}
	}
	if err != nil || b.Items == 0 {
		return r.pause, err
	}
	b.Furthest = e.furthestReceived
	e.spans.add(&b)
	e.unackedRows = append(e.unackedRows, int64(b.Items))
	text := appendBatch(nil, &b)
	b.items = nil
	e.set.epochs.recordSentExternally(b.To.Own)
	e.requestsSent, e.sentUpTo, e.allowedContents = e.requestsSent+1, r.readUpTo, append(e.allowedContents, r.contents)
	e.updatePeer(func(p *peer) { p.sent.Rows, p.sent.Bytes = p.sent.Rows+int64(b.Items), p.sent.Bytes+int64(len(text)) })
	return 0, e.memory.send(e.conn, text, nil)
}

// recordProgress updates the destination's record, which the group shares. Only the safe position
// (see externalAck.Safe) counts as progress for the group; the stored position is kept for this
// node's status. Changes that the reader skipped count as delivered once everything before them is
// acknowledged.
func (e *exporter) recordProgress() {
	stored, safe := e.lastAck.Stored, e.lastAck.Safe
	if stored >= e.sentUpTo {
		stored = e.reader.readUpTo
	}
	if safe >= e.sentUpTo {
		safe = e.reader.readUpTo
	}
	replicated, _, _ := e.set.Replicated()
	e.set.external.advance(e.exchange, stored, e.reader.positions(safe, replicated))
	e.endResendIfComplete(safe)
}

// await handles the acknowledgements that have arrived. If pause is positive, it first waits up to
// that long for an acknowledgement or a write.
func (e *exporter) await(ctx context.Context, pause time.Duration) error {
	if pause > 0 {
		waitCtx, cancel := context.WithTimeout(ctx, pause)
		waitDone := make(chan struct{})
		go func() {
			defer close(waitDone)
			if e.reader.isAtEnd {
				_, _ = e.set.opts.DB.Await(waitCtx, e.reader.readUpTo) // a timeout or an error also ends the wait
			} else {
				<-waitCtx.Done()
			}
		}()
		var a externalAck
		var ok bool
		select {
		case a, ok = <-e.acks:
		case <-waitDone:
		}
		cancel()
		if <-waitDone; ok {
			if err := e.handleAck(a); err != nil {
				return err
			}
		}
	}
	for len(e.acks) > 0 {
		if err := e.handleAck(<-e.acks); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// handleAck records an acknowledgement, and sends the requested blobs.
func (e *exporter) handleAck(a externalAck) error {
	if a.Answered < e.lastAck.Answered || a.Answered > e.requestsSent {
		return refusedf("an acknowledgment matches no batch that was sent")
	}
	if a.Answered > e.lastAck.Answered {
		e.set.external.recordAck(e.peer)
		e.recordMark(a.Mark)
	}
	e.spans.acknowledge(a.Answered - e.lastAck.Answered)
	for _, rows := range e.unackedRows[:a.Answered-e.lastAck.Answered] {
		e.updatePeer(func(p *peer) { p.ackedRows += rows })
	}
	e.unackedRows = slices.Delete(e.unackedRows, 0, a.Answered-e.lastAck.Answered)
	e.allowedContents = slices.Delete(e.allowedContents, 0, a.Answered-e.lastAck.Answered)
	e.lastAck.Answered, e.lastAck.Stored, e.lastAck.Safe = a.Answered, min(a.Stored, e.sentUpTo), min(a.Safe, e.sentUpTo)
	if a.Has != nil {
		e.lastAck.Has = a.Has
	}
	for _, name := range a.Wants {
		h, ok := blob.ParseHash(name)
		if !ok || len(e.allowedContents) == 0 || !e.allowedContents[0][h] {
			return refusedf("the requested attachment belongs to no document that was sent")
		}
		if err := e.sendContent(h); err != nil {
			return err
		}
	}
	return nil
}

func (e *exporter) sendContent(h blob.Hash) error {
	content, err := e.set.opts.DB.OpenContent(h)
	if _, isMissing := errors.AsType[*blob.MissingError](err); isMissing {
		return e.conn.Send(contentMissingKind, nil)
	}
	if err != nil {
		return err
	}
	defer content.Close()
	e.updatePeer(func(p *peer) { p.sent.Contents++ })
	return sendChunks(content, e.conn.Send, func(n int) { e.updatePeer(func(p *peer) { p.sent.ContentBytes += int64(n) }) })
}

// sendOffer asks which of the next documents the receiver already has, so that they need not be
// read or sent.
func (e *exporter) sendOffer(ctx context.Context) error {
	nextOffer, etags, err := e.reader.nextOffer()
	if err != nil || len(etags) == 0 {
		return err
	}
	e.requestsSent, e.allowedContents, e.lastAck.Has = e.requestsSent+1, append(e.allowedContents, nil), nil
	e.spans.add(&batch{}) // an offer is acknowledged like a batch
	e.unackedRows = append(e.unackedRows, 0)
	if err := e.sendJSON(offerKind, nextOffer); err != nil {
		return err
	}
	for e.lastAck.Answered < e.requestsSent {
		select {
		case a := <-e.acks:
			if err := e.handleAck(a); err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if len(e.lastAck.Has) != len(etags) {
		return refusedf("the response to an offer has the wrong number of documents")
	}
	for i, has := range e.lastAck.Has {
		if has != 0 {
			e.reader.presentEtags = append(e.reader.presentEtags, etags[i])
		}
	}
	return nil
}
