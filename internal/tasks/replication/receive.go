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

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
)

func compareTags(a, b string) int { return strings.Compare(a, b) }

// ReadOpenRequest reads the first message of an incoming session.
func ReadOpenRequest(conn *transport.Conn) (req OpenRequest, err error) {
	kind, text, err := conn.Receive()
	if err != nil {
		return req, err
	}
	if kind != openKind {
		return req, bundle.InvalidItem("the session does not start with a valid request")
	}
	return req, json.Unmarshal(text, &req)
}

// Refuse sends the other side the reason why its request failed.
func Refuse(conn *transport.Conn, reason error) {
	_ = conn.Send(refuseKind, []byte(reason.Error())) // best effort
}

// Receive applies the changes that another replica sends, until the connection ends or ctx is
// canceled. The returned error is suitable for sending to the other side with Refuse. Refusals are
// not encrypted, so for an encrypted database Receive logs any error that could reveal data, and
// returns errRedacted instead.
func (s *Set) Receive(ctx context.Context, rawConn *transport.Conn, req OpenRequest) error {
	conn := s.newSealedConn(rawConn, serverSide, clientSide, req.Nonce)
	defer conn.wipe()
	// An idle source would not notice that this replica was closed, and never connect to its successor.
	defer context.AfterFunc(s.ctx, func() { _ = rawConn.Close() })()
	err := s.receive(ctx, conn, req)
	if err != nil && s.opts.Keys != nil && !errors.Is(err, errKeyMismatch) && !errors.Is(err, errCensusRan) &&
		!errors.Is(err, errNeedsCensus) && !errors.Is(err, io.EOF) && ctx.Err() == nil {
		s.opts.Logger.Warn("replication from another node interrupted", "db", s.opts.DB.Name(), "node", req.Tag, "err", err)
		return errRedacted
	}
	return err
}

func (s *Set) receive(ctx context.Context, conn *sealedConn, req OpenRequest) error {
	s.epochs.verifySource(req.Tag, req.Received)
	r := &receiver{set: s, source: req}
	defer s.mentorTurn.release(r)
	if err := r.awaitTurn(conn); err != nil {
		return err
	}
	defer s.removeSource(req.Replica)
	if err := r.accept(ctx, conn); err != nil {
		return err
	}
	s.epochs.awaitHandshakes(ctx)
	m := s.newSessionMemory("replication from " + req.Tag)
	defer m.close()
	ctx = memory.NewContext(ctx, m.workAccount)
	head := m.newSpool()
	defer head.Reset()
	for {
		s.mentorTurn.setWaiting(r, s.opts.Now())
		kind, body, err := conn.ReceiveTo(head, transport.MessageBytesMax)
		if err != nil {
			return err
		}
		s.mentorTurn.setWaiting(r, time.Time{})
		if body, err = m.load(ctx, head, body); err != nil {
			return err
		}
		if body, err = conn.open(kind, body); err != nil {
			return err
		}
		var response ack
		switch kind {
		case batchKind:
			response, err = r.apply(ctx, body)
		case offerKind:
			response, err = r.handleOffer(body)
		default:
			err = bundle.InvalidItem("unexpected message kind")
		}
		m.work.Release()
		if err == nil {
			err = sendJSON(conn, ackKind, response)
		}
		if err != nil {
			return err
		}
	}
}

// receiver is the receiving end of a session.
type receiver struct {
	set         *Set
	source      OpenRequest
	censusCount int  // Set.censusCount when the source was accepted
	isMentor    bool // the source is this replica's mentor
	// settled is the source's settled vector. A batch carries it only if it has changed.
	settled changevector.Vector
}

// accept responds to the source's OpenRequest, and receives a census if this replica was offline
// for too long.
func (r *receiver) accept(ctx context.Context, conn *sealedConn) error {
	unlock := r.set.censusLock.rlock()
	r.censusCount = r.set.censusCount
	busy := r.set.addSource(r.source.Replica)
	peerSettled, err := parseVector(r.source.Settled)
	if err != nil {
		unlock()
		return err
	}
	if r.set.epochs.needsFork(peerSettled) {
		unlock()
		return errForked
	}
	db := r.set.opts.DB
	response := openResponse{Replica: db.ID(), Nonce: r.set.newNonce(), Feed: r.isMentor, Busy: busy}
	response.AwaitsRefill = r.set.opts.RefillState != nil && r.set.opts.RefillState() == AwaitsRefill
	response.Traces = db.TracedCommits() != nil
	err = db.View(func(tx *storage.ReadTx) error {
		at, err := db.Store().ReplicaPosition(tx, r.source.Replica)
		if err != nil {
			return err
		}
		local, err := readVectors(tx, db.Store())
		response.Position, response.Known, response.Settled, response.Census = at, local.known.String(), local.settled.String(), local.needsCensus(peerSettled)
		// The known vector gets the entries of other replicas only when the initial catch-up is
		// complete. If it has only this replica's own entries, the replica has restarted during
		// that catch-up. It may then have documents from an earlier mentor, although mentorTurn,
		// which is kept only in memory, does not show that.
		hasOnlyItself := len(local.known) > 0 && len(local.known.ReplicaEntries(r.set.opts.Tag, db.ID())) == len(local.known)
		response.Partial = r.isMentor && (hasOnlyItself || r.set.mentorTurn.isPartial())
		return err
	})
	unlock()
	if err != nil {
		return err
	}
	text, err := json.Marshal(response)
	if err != nil {
		return err
	}
	if err := conn.Send(acceptKind, text); err != nil {
		return err
	}
	if conn.sessionNonces += response.Nonce; !response.Census {
		return nil
	}
	return r.receiveCensus(ctx, conn, peerSettled)
}

// apply stores a batch, and returns its acknowledgement. It blocks while the disk is full; the
// source notices this only because the acknowledgement is missing.
//
// A batch that advances the source's own writes but has no known vector stopped before the end of
// the source's feed (see reader.addVectors), so apply reports it to the backlogDetector as part of
// a backlog.
func (r *receiver) apply(ctx context.Context, message []byte) (ack, error) {
	h, items, err := decodeBatch(message)
	if err != nil {
		return ack{}, err
	}
	if err := r.set.external.mergeRecords(h.Destinations); err != nil {
		return ack{}, err
	}
	if h.Refill == AwaitsRefill && r.set.opts.OnSourceState != nil {
		if err := r.set.opts.OnSourceState(AwaitsRefill); err != nil {
			return ack{}, err
		}
	}
	if len(items) > 0 && r.set.opts.BeforeChanges != nil {
		if err := r.set.opts.BeforeChanges(ctx); err != nil {
			return ack{}, err
		}
	}
	known, err := parseVector(h.Known)
	if err != nil {
		return ack{}, err
	}
	if h.Settled != "" {
		if r.settled, err = parseVector(h.Settled); err != nil {
			return ack{}, err
		}
	}
	cmd := &database.ReplicationBatch{Source: r.source.Replica, From: h.From, To: h.To, Items: items, Known: known, Settled: r.settled}
	cmd.Traces = h.tracedItems()
	for {
		err := r.store(ctx, cmd)
		if _, isMissing := errors.AsType[*blob.MissingError](err); isMissing {
			// Try again: a blob that fetch found locally was deleted before the batch was written.
			continue
		}
		if err != nil {
			return ack{}, err
		}
		break
	}
	if err := retryWhileDiskFull(ctx, func() error {
		return r.set.learnTransactions(ctx, r.source.Replica, h.Transactions, cmd.Out)
	}); err != nil {
		return ack{}, err
	}
	r.set.countTraffic(cmd)
	if cmd.Out.HasExternalTag() {
		r.set.opts.DB.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasExternalPeers = true })
	}
	r.set.mentorTurn.recordBatch(r, h.Complete)
	if h.Complete && h.Refill == Intact && r.set.opts.OnSourceState != nil {
		if err := r.set.opts.OnSourceState(Intact); err != nil {
			return ack{}, err
		}
	}
	if h.Complete {
		r.set.opts.OnCaughtUp(Member{Tag: r.source.Tag, ReplicaID: r.source.Replica})
	}
	moreToCome := known == nil && len(items) > 0 && h.To.Own > h.From.Own
	return ack{To: h.To, Known: cmd.Out.String(), Hold: r.set.backlogDetector.observe(r.source.Replica, moreToCome, r.set.opts.Now())}, nil
}

// store fetches the missing blobs of a batch, and stores the batch.
func (r *receiver) store(ctx context.Context, cmd *database.ReplicationBatch) error {
	uploads := r.set.opts.DB.NewUploads()
	defer uploads.Close()
	contents, lost, err := r.fetch(ctx, uploads, cmd.Items)
	if err != nil {
		return err
	}
	cmd.LostContents, cmd.Contents = lost, newContentLookup(contents)
	return retryWhileDiskFull(ctx, func() error { return r.write(ctx, cmd) })
}

// write stores a batch whose blobs are available, unless a census has run since the source was
// accepted, or the batch's settled vector shows that this replica needs one. If the batch has a
// known vector, write records it and advances the settled vector.
func (r *receiver) write(ctx context.Context, cmd *database.ReplicationBatch) error {
	defer r.set.censusLock.rlock()()
	if r.censusCount != r.set.censusCount {
		return errCensusRan
	}
	if err := r.set.checkNeedsCensus(cmd.Settled); err != nil {
		return err
	}
	if err := r.set.opts.DB.Do(ctx, cmd); err != nil || cmd.Known == nil {
		return err
	}
	r.set.recordPeerKnown(r.source.Replica, cmd.Known)
	return r.set.advanceSettled(ctx, cmd.Out)
}

// fetch fetches the blobs that this replica lacks. It reports as lost the hashes of blobs that are
// gone from the source because their documents have changed since.
func (r *receiver) fetch(ctx context.Context, uploads *database.Uploads, items []bundle.Item) (contents map[blob.Hash]*bundle.Content, lost map[blob.Hash]bool, err error) {
	contents, lost = map[blob.Hash]*bundle.Content{}, map[blob.Hash]bool{}
	for i := range items {
		for _, a := range items[i].Attachments {
			if contents[a.Hash] != nil || lost[a.Hash] {
				continue
			}
			var isStored bool
			err := r.set.opts.DB.View(func(tx *storage.ReadTx) (err error) {
				isStored, err = r.set.opts.DB.Store().HasContent(tx, a.Hash)
				return err
			})
			if err != nil {
				return nil, nil, err
			}
			if isStored {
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
	return contents, lost, uploads.Flush(ctx, slices.Collect(maps.Values(contents)))
}

// ContentRequest asks another node for the content of an attachment.
type ContentRequest struct {
	Database, GroupID string
	Hash              string // encrypted if the database is
	Nonce             string `json:",omitempty"`
	// HoldKey makes StagingService hold the content durably. Without a Hash, it ends that hold.
	HoldKey string `json:",omitempty"`
}

// fetchOne fetches a blob from the source, on a connection of its own. ok is false if the source no
// longer has it, because the document has changed since. For an unencrypted database, the source
// reports that with a refusal (see SendContent).
func (r *receiver) fetchOne(ctx context.Context, uploads *database.Uploads, h blob.Hash) (c bundle.Content, ok bool, err error) {
	rawConn, err := r.set.opts.Dial(ctx, r.source.Tag, ContentService)
	if err != nil {
		return c, false, err
	}
	defer func() { _ = rawConn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = rawConn.Close() })()
	request := ContentRequest{Database: r.source.Database, GroupID: r.source.GroupID, Hash: r.set.encodeHash(h), Nonce: r.set.newNonce()}
	text, err := json.Marshal(request)
	if err != nil {
		return c, false, err
	}
	if err := rawConn.Send(openKind, text); err != nil {
		return c, false, err
	}
	conn := r.set.newSealedConn(rawConn, clientSide, serverSide, request.Nonce)
	defer conn.wipe()
	return receiveContent(ctx, uploads, h, func() (kind byte, body []byte, err error) {
		if kind, body, err = conn.Receive(); kind == refuseKind && conn.receiveKeys == nil {
			kind = contentMissingKind
		}
		return kind, body, err
	})
}

// ReadContentRequest reads a ContentRequest from another node.
func ReadContentRequest(conn *transport.Conn) (req ContentRequest, err error) {
	kind, text, err := conn.Receive()
	if err != nil {
		return req, err
	}
	if kind != openKind {
		return req, bundle.InvalidItem("the session does not start with a valid request")
	}
	return req, json.Unmarshal(text, &req)
}

// SendContent sends the content of an attachment. It reports the content as missing only if it no
// longer exists, because the receiver treats that as final. After any other error, the caller must
// close the connection without sending a refusal, so that the receiver retries. While this node is
// the receiver's mentor, each full chunk is a step of the Pacer.
func (s *Set) SendContent(rawConn *transport.Conn, db *database.DB, req ContentRequest) (err error) {
	h, ok := s.decodeHash(req.Hash)
	if !ok {
		return bundle.InvalidItem("the hash is invalid, or was encrypted with another key")
	}
	conn := s.newSealedConn(rawConn, serverSide, clientSide, req.Nonce)
	defer conn.wipe()
	defer func() {
		if s.skipsDamage.Load() && fault.Of(err) == fault.Corrupt {
			s.hasSkipped.Store(true)
			err = conn.Send(contentMissingKind, nil)
		}
	}()
	content, err := db.OpenContent(h)
	if _, isMissing := errors.AsType[*blob.MissingError](err); isMissing {
		if conn.sendKeys != nil { // a refusal is not authenticated, so it could be forged
			return conn.Send(contentMissingKind, nil)
		}
		Refuse(rawConn, err)
		return nil
	}
	if err != nil {
		return err
	}
	defer content.Close()
	err = sendChunks(content, conn.Send, func(n int) {
		s.staging.chunksSent.Add(1)
		if n == contentChunkBytes && s.isFeeding(rawConn.Peer.Tag) {
			s.pace(s.ctx, rawConn.Peer.Tag)
		}
	})
	if err != nil {
		return err
	}
	_, _, _ = conn.Receive() // the receiver closes the connection when it has everything
	return nil
}
