package replication

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/documents/blob"
)

// exporter is the sending half of an exchange.
type exporter struct {
	*exchange
	reader   externalReader
	heard    answer               // the latest acknowledgement
	asked    int                  // number of batches and offers sent
	sent     int64                // etag at which the last batch ended
	contents []map[blob.Hash]bool // per unacknowledged request, the contents that the receiver may ask for
}

func newExporter(x *exchange) *exporter { return &exporter{exchange: x} }

func (e *exporter) run(ctx context.Context) error {
	select {
	case e.heard = <-e.answers:
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := e.begin(); err != nil {
		return err
	}
	defer e.count(func(p *peer) { p.waiting = e.reader.waiting })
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
// position that the remote replica reports, if that is further.
func (e *exporter) begin() error {
	db := e.set.o.DB
	at, earlier := e.set.outside.resume(e.peer, e.out.Paths)
	last, err := lastEtagOf(db)
	if err != nil {
		return err
	}
	// a position beyond our last etag means that older files were restored here
	if e.heard.Answered != 0 || e.heard.Stored < 0 || e.heard.Stored > last {
		e.heard = answer{}
	}
	if e.heard.Safe = min(e.heard.Safe, e.heard.Stored); e.heard.Stored > at {
		at, e.sent = e.heard.Stored, e.heard.Stored
	}
	e.reader = externalReader{
		set: e.set, flow: *e.out, delay: e.o.Delay, earlier: earlier, at: min(at, last), from: digest(db.GroupID()), to: digest(e.theirs.GroupID),
		sendsOrigins: e.theirs.Origins, hasLostWrite: e.lostWrites(),
	}
	// the receiver may already have much of the backlog, from another sender or a backup
	if !e.heard.IsEmpty && last-at > offerMax {
		e.reader.offersUpto = last
	}
	e.count(func(p *peer) { e.reader.waiting, p.waiting = p.waiting, nil })
	return e.beginResend(last)
}

// step sends the next batch or offer. It returns how long to pause unless a write or an
// acknowledgement arrives.
func (e *exporter) step(ctx context.Context) (pause time.Duration, err error) {
	r := &e.reader
	defer e.noteProgress()
	if e.asked-e.heard.Answered >= underwayMax {
		return progressEvery, nil
	}
	if r.needsOffer() {
		return 0, e.offer(ctx)
	}
	b, err := r.next()
	if err != nil || b.Items == 0 {
		return r.pause, err
	}
	text := appendBatch(nil, &b)
	e.asked, e.sent, e.contents = e.asked+1, r.at, append(e.contents, r.contents)
	e.count(func(p *peer) { p.sent.Rows, p.sent.Bytes = p.sent.Rows+int64(b.Items), p.sent.Bytes+int64(len(text)) })
	return 0, e.conn.Send(batchKind, text)
}

// recordProgress shares the destination's progress with the group. Skipped changes count once
// everything before them is acknowledged.
func (e *exporter) noteProgress() {
	stored, safe := e.heard.Stored, e.heard.Safe
	if stored >= e.sent {
		stored = e.reader.at
	}
	if safe >= e.sent {
		safe = e.reader.at
	}
	copied, _, _ := e.set.Copied()
	e.set.outside.advance(e.exchange, stored, e.reader.reached(safe, copied))
	e.endResend(safe)
}

// await handles the acknowledgements that have arrived. If pause is positive, it first waits up to
// that long for an acknowledgement or a write.
func (e *exporter) await(ctx context.Context, pause time.Duration) error {
	if pause > 0 {
		waiting, cancel := context.WithTimeout(ctx, pause)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			if e.reader.isAtEnd {
				_, _ = e.set.o.DB.Await(waiting, e.reader.at) // a timeout or an error also ends the wait
			} else {
				<-waiting.Done()
			}
		}()
		var a answer
		var ok bool
		select {
		case a, ok = <-e.answers:
		case <-ended:
		}
		cancel()
		if <-ended; ok {
			if err := e.take(a); err != nil {
				return err
			}
		}
	}
	for len(e.answers) > 0 {
		if err := e.take(<-e.answers); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// handleAck records an acknowledgement, and sends the contents that it requests.
func (e *exporter) take(a answer) error {
	if a.Answered < e.heard.Answered || a.Answered > e.asked {
		return refused("an answer is about no batch that was sent")
	}
	if a.Answered > e.heard.Answered {
		e.set.outside.acknowledged(e.peer)
		e.noteMark(a.Mark)
	}
	e.contents = slices.Delete(e.contents, 0, a.Answered-e.heard.Answered)
	e.heard.Answered, e.heard.Stored, e.heard.Safe = a.Answered, min(a.Stored, e.sent), min(a.Safe, e.sent)
	if a.Has != nil {
		e.heard.Has = a.Has
	}
	for _, name := range a.Wants {
		h, ok := blob.ParseHash(name)
		if !ok || len(e.contents) == 0 || !e.contents[0][h] {
			return refused("a content was asked for that belongs to no document that was sent")
		}
		if err := e.sendContent(h); err != nil {
			return err
		}
	}
	return nil
}

func (e *exporter) sendContent(h blob.Hash) error {
	content, err := e.set.o.DB.OpenContent(h)
	if _, gone := errors.AsType[*blob.MissingError](err); gone {
		return e.conn.Send(goneKind, nil)
	}
	if err != nil {
		return err
	}
	defer content.Close()
	e.count(func(p *peer) { p.sent.Contents++ })
	return sendPieces(content, e.conn.Send, func(n int) { e.count(func(p *peer) { p.sent.ContentBytes += int64(n) }) })
}

// sendOffer asks which of the next documents the receiver already has, so that they need not be
// read or sent.
func (e *exporter) offer(ctx context.Context) error {
	o, etags, err := e.reader.preview()
	if err != nil || len(etags) == 0 {
		return err
	}
	e.asked, e.contents, e.heard.Has = e.asked+1, append(e.contents, nil), nil
	if err := e.say(offerKind, o); err != nil {
		return err
	}
	for e.heard.Answered < e.asked {
		select {
		case a := <-e.answers:
			if err := e.take(a); err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if len(e.heard.Has) != len(etags) {
		return refused("an answer is about other documents")
	}
	for i, has := range e.heard.Has {
		if has != 0 {
			e.reader.had = append(e.reader.had, etags[i])
		}
	}
	return nil
}
