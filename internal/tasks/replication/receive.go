package replication

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

func compareTags(a, b string) int { return strings.Compare(a, b) }

// ReadOpenRequest reads the first message of an incoming session.
func ReadOpen(conn *transport.Conn) (o Open, err error) {
	kind, text, err := conn.Receive()
	if err != nil {
		return o, err
	}
	if kind != openKind {
		return o, &bundle.ItemError{Why: "it does not begin as it should"}
	}
	return o, json.Unmarshal(text, &o)
}

// Refuse sends the other side the reason why its request failed.
func Refuse(conn *transport.Conn, why error) {
	_ = conn.Send(refuseKind, []byte(why.Error())) // best effort
}

// Receive applies the changes that another replica sends, until the connection ends or ctx is
// canceled. The returned error is suitable for sending to the other side.
func (s *Set) Receive(ctx context.Context, clear *transport.Conn, o Open) error {
	conn := s.wrap(clear, answering, asking, o.Nonce)
	defer conn.wipe()
	err := s.receive(ctx, conn, o)
	if err != nil && s.o.Keys != nil && !errors.Is(err, errOtherKey) && !errors.Is(err, errCounted) && !errors.Is(err, errBehind) && !errors.Is(err, io.EOF) && ctx.Err() == nil {
		s.o.Logger.Warn("replication from another node interrupted", "db", s.o.DB.Name(), "node", o.Tag, "err", err)
		return errElsewhere
	}
	return err
}

func (s *Set) receive(ctx context.Context, conn *wire, o Open) error {
	s.epochs.verifySource(o.Tag, o.Received)
	r := &receiver{set: s, source: o}
	defer s.turn.release(r)
	if err := r.awaitTurn(conn); err != nil {
		return err
	}
	defer s.leave(o.Replica)
	if err := r.accept(ctx, conn); err != nil {
		return err
	}
	s.epochs.awaitHandshakes(ctx)
	for {
		s.turn.await(r, s.o.Now())
		kind, body, err := conn.Receive()
		if err != nil {
			return err
		}
		s.turn.await(r, time.Time{})
		var answer ack
		switch kind {
		case batchKind:
			answer, err = r.apply(ctx, body)
		case offerKind:
			answer, err = r.answerOffer(body)
		default:
			err = &bundle.ItemError{Why: "a message of another kind"}
		}
		if err == nil {
			err = sendJSON(conn, ackKind, answer)
		}
		if err != nil {
			return err
		}
	}
}

// receiver is the receiving end of a session.
type receiver struct {
	set    *Set
	source Open
	counts int  // Set.censusCount when the source was accepted
	feeds  bool // the source is this replica's mentor
}

// accept responds to the source's OpenRequest, and receives a census if this replica was offline
// for too long.
func (r *receiver) accept(ctx context.Context, conn *wire) error {
	done := r.set.census.share()
	r.counts = r.set.counts
	busy := r.set.enter(r.source.Replica)
	theirs, err := parse(r.source.Settled)
	if err != nil {
		done()
		return err
	}
	if r.set.epochs.awaitsFork(theirs) {
		done()
		return errForked
	}
	db := r.set.o.DB
	answer := accept{Replica: db.ID(), Nonce: r.set.drawNonce(), Feed: r.feeds, Busy: busy}
	err = db.View(func(tx *storage.ReadTx) error {
		at, err := db.Store().PositionOf(tx, r.source.Replica)
		if err != nil {
			return err
		}
		here, err := standingOf(tx, db.Store())
		answer.Position, answer.Known, answer.Settled, answer.Census = at, here.known.String(), here.settled.String(), here.isBehind(theirs)
		// this replica restarted during its initial catch-up
		hasOnlyItself := len(here.known) > 0 && len(here.known.OfReplica(r.set.o.Tag, db.ID())) == len(here.known)
		answer.Partial = r.feeds && (hasOnlyItself || r.set.turn.isPartial())
		return err
	})
	done()
	if err != nil {
		return err
	}
	text, err := json.Marshal(answer)
	if err != nil {
		return err
	}
	if err := conn.Send(acceptKind, text); err != nil {
		return err
	}
	if conn.session += answer.Nonce; !answer.Census {
		return nil
	}
	return r.takeCensus(ctx, conn, theirs)
}

// apply stores a batch. It blocks while the disk is full, which only the source notices, by the
// missing acknowledgement.
func (r *receiver) apply(ctx context.Context, message []byte) (ack, error) {
	h, items, err := decodeBatch(message)
	if err != nil {
		return ack{}, err
	}
	if err := r.set.outside.hear(h.Destinations); err != nil {
		return ack{}, err
	}
	known, err := parse(h.Known)
	if err != nil {
		return ack{}, err
	}
	settled, err := parse(h.Settled)
	if err != nil {
		return ack{}, err
	}
	cmd := &database.Replicated{Source: r.source.Replica, From: h.From, To: h.To, Items: items, Known: known, Settled: settled}
	for {
		err := r.store(ctx, cmd)
		if _, gone := errors.AsType[*blob.MissingError](err); gone {
			continue // a content was deleted here after fetch found it
		}
		if err != nil {
			return ack{}, err
		}
		break
	}
	if err := whileFull(ctx, func() error {
		return r.set.learnTransactions(ctx, r.source.Replica, h.Transactions, cmd.Out)
	}); err != nil {
		return ack{}, err
	}
	r.set.countTraffic(cmd)
	if cmd.Out.HasCrossed() {
		r.set.o.DB.Store().SetExternal(true)
	}
	r.set.turn.stored(r, h.Complete)
	if h.Complete {
		r.set.o.Filled(Member{Tag: r.source.Tag, Replica: r.source.Replica})
	}
	moreToCome := known == nil && len(items) > 0 && h.To.Own > h.From.Own
	return ack{To: h.To, Known: cmd.Out.String(), Hold: r.set.catchUp.note(r.source.Replica, moreToCome, r.set.o.Now())}, nil
}

// store fetches the missing contents of a batch, and stores the batch.
func (r *receiver) store(ctx context.Context, cmd *database.Replicated) error {
	uploads := r.set.o.DB.NewUploads()
	defer uploads.Close()
	contents, lost, err := r.fetch(ctx, uploads, cmd.Items)
	if err != nil {
		return err
	}
	cmd.Lost, cmd.Contents = lost, contentsIn(contents)
	return whileFull(ctx, func() error { return r.write(ctx, cmd) })
}

// write stores a batch whose contents are available, unless a census has run since the source was
// accepted.
func (r *receiver) write(ctx context.Context, cmd *database.Replicated) error {
	defer r.set.census.share()()
	if r.counts != r.set.counts {
		return errCounted
	}
	if err := r.set.checkBehind(cmd.Settled); err != nil {
		return err
	}
	if err := r.set.o.DB.Do(ctx, cmd); err != nil || cmd.Known == nil {
		return err
	}
	r.set.claim(r.source.Replica, cmd.Known)
	return r.set.settle(ctx, cmd.Out)
}

// fetch fetches the contents that this replica lacks. lost has the hashes that the source no longer
// has, because their documents have changed since.
func (r *receiver) fetch(ctx context.Context, uploads *database.Uploads, items []bundle.Item) (contents map[blob.Hash]*bundle.Content, lost map[blob.Hash]bool, err error) {
	contents, lost = map[blob.Hash]*bundle.Content{}, map[blob.Hash]bool{}
	for i := range items {
		for _, a := range items[i].Attachments {
			if contents[a.Hash] != nil || lost[a.Hash] {
				continue
			}
			var here bool
			err := r.set.o.DB.View(func(tx *storage.ReadTx) (err error) {
				here, err = r.set.o.DB.Store().HasContent(tx, a.Hash)
				return err
			})
			if err != nil {
				return nil, nil, err
			}
			if here {
				continue
			}
			c, ok, err := r.claimOrFetch(ctx, uploads, a.Hash)
			if err != nil {
				return nil, nil, err
			}
			if lost[a.Hash] = !ok; ok {
				contents[a.Hash] = &c
			}
		}
	}
	return contents, lost, uploads.Settle(ctx, slices.Collect(maps.Values(contents)))
}

// ContentRequest asks another node for the content of an attachment.
type Wanted struct {
	Database, GroupID string
	Hash              string // encrypted if the database is
	Nonce             string `json:",omitempty"`
}

// fetchOne fetches a content from the source. ok is false if the source no longer has it, because
// the document has changed since.
func (r *receiver) fetchOne(ctx context.Context, uploads *database.Uploads, h blob.Hash) (c bundle.Content, ok bool, err error) {
	clear, err := r.set.o.Dial(ctx, r.source.Tag, ContentService)
	if err != nil {
		return c, false, err
	}
	defer func() { _ = clear.Close() }()
	defer context.AfterFunc(ctx, func() { _ = clear.Close() })()
	wanted := Wanted{Database: r.source.Database, GroupID: r.source.GroupID, Hash: r.set.nameOf(h), Nonce: r.set.drawNonce()}
	text, err := json.Marshal(wanted)
	if err != nil {
		return c, false, err
	}
	if err := clear.Send(openKind, text); err != nil {
		return c, false, err
	}
	conn := r.set.wrap(clear, asking, answering, wanted.Nonce)
	defer conn.wipe()
	return takeContent(ctx, uploads, h, func() (kind byte, body []byte, err error) {
		if kind, body, err = conn.Receive(); kind == refuseKind && conn.opens == nil {
			kind = goneKind
		}
		return kind, body, err
	})
}

// ReadContentRequest reads a ContentRequest from another node.
func ReadWanted(conn *transport.Conn) (w Wanted, err error) {
	kind, text, err := conn.Receive()
	if err != nil {
		return w, err
	}
	if kind != openKind {
		return w, &bundle.ItemError{Why: "it does not begin as it should"}
	}
	return w, json.Unmarshal(text, &w)
}

// SendContent sends the content of an attachment. It reports the content as gone only if it really
// is, because the receiver treats that as final. After any other error, the caller must close the
// connection without sending a refusal, so that the receiver retries.
func (s *Set) SendContent(clear *transport.Conn, db *database.DB, w Wanted) error {
	h, ok := s.hashOf(w.Hash)
	if !ok {
		return &bundle.ItemError{Why: "no hash, or one that was sealed with another key"}
	}
	conn := s.wrap(clear, answering, asking, w.Nonce)
	defer conn.wipe()
	content, err := db.OpenContent(h)
	if _, gone := errors.AsType[*blob.MissingError](err); gone {
		if conn.seals != nil { // a refusal is not authenticated, so it could be forged
			return conn.Send(goneKind, nil)
		}
		Refuse(clear, err)
		return nil
	}
	if err != nil {
		return err
	}
	defer content.Close()
	err = sendPieces(content, conn.Send, func(n int) {
		s.staging.piecesSent.Add(1)
		if n == contentPieceBytes && s.isFeeding(clear.Peer.Tag) {
			s.pace(s.ctx, clear.Peer.Tag)
		}
	})
	if err != nil {
		return err
	}
	_, _, _ = conn.Receive() // the receiver closes the connection when it has everything
	return nil
}
