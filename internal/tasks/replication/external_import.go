package replication

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// importer is the receiving half of an exchange.
type importer struct {
	*exchange
	source string // key under which this replica stores its position in the sender's feed
	ack    externalAck
	// positions that no second replica has yet; at most two: the oldest, so that one completes even
	// under load, and the newest
	unreplicated []pendingPosition

	// isRestricted is set if this side limits the sender's paths. The sender's claims are then not
	// trusted without proof.
	isRestricted bool
	proven       map[blob.Hash]bool // contents that the sender has transferred in this session
}

// pendingPosition is a stored position in the sender's feed. It becomes safe once another replica
// has the local writes up to localEtag.
type pendingPosition struct{ stored, localEtag int64 }

func newImporter(x *exchange) *importer {
	names := append([]string{x.set.o.DB.GroupID(), x.peer.Key, x.theirs.Replica}, x.in.Paths.List()...)
	return &importer{
		exchange: x, source: externalPrefix + digest(names...), proven: map[blob.Hash]bool{},
		isRestricted: x.o.Receive.Paths.limited || x.o.Send != nil && x.o.Send.Paths.limited,
	}
}

func (m *importer) run(ctx context.Context) error {
	db := m.set.o.DB
	err := db.View(func(tx *storage.ReadTx) error {
		at, err := db.Store().PositionOf(tx, m.source)
		if err != nil {
			return err
		}
		ids, _, err := db.Store().IDs(tx, "", 1)
		m.ack.Stored, m.ack.IsEmpty = at.Own, len(ids) == 0
		return err
	})
	for needsAck := true; err == nil; {
		if needsAck {
			if err := m.recordStored(); err != nil {
				return err
			}
		}
		replicated, _, changed := m.set.Replicated()
		if m.advanceSafe(replicated) || needsAck {
			if err := m.sendJSON(ackKind, m.ack); err != nil {
				return err
			}
			m.ack.IsEmpty, m.ack.Has = false, nil
		}
		if needsAck = false; len(m.unreplicated) == 0 {
			changed = nil
		}
		select {
		case next := <-m.requests:
			if next.kind == offerKind {
				err = m.handleOffer(next.body, replicated)
			} else {
				err = m.applyBatch(ctx, next.body)
			}
			m.ack.Answered, needsAck = m.ack.Answered+1, true
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

func (m *importer) recordStored() error {
	return m.set.o.DB.View(func(tx *storage.ReadTx) error {
		last, err := m.set.o.DB.Store().LastEtag(tx)
		if err != nil {
			return err
		}
		m.unreplicated = append(m.unreplicated[:min(len(m.unreplicated), 1)], pendingPosition{m.ack.Stored, last})
		m.ack.Mark, err = m.set.highWaterMark(tx)
		return err
	})
}

// advanceSafe advances ack.Safe over the positions that are now replicated, and reports whether it
// moved. Until then the sender must be able to resend the changes, because this replica may be
// lost.
func (m *importer) advanceSafe(replicated int64) (advanced bool) {
	for len(m.unreplicated) > 0 && (m.unreplicated[0].localEtag <= replicated || mutation.Is(mutation.ConfirmUncopied)) {
		m.ack.Safe, m.unreplicated, advanced = m.unreplicated[0].stored, m.unreplicated[1:], true
	}
	return advanced
}

// decodeExternalBatch decodes and validates a batch from outside the group. Any error is a
// *RefusedError.
func decodeExternalBatch(body []byte, allowed *Flow) (h batchHeader, list []bundle.ValidatedItem, err error) {
	if n, _ := binary.Uvarint(body); n > externalHeaderBytesMax {
		return h, nil, refused("the header of a batch is too long")
	}
	h, items, err := decodeBatch(body)
	if err != nil {
		return h, nil, refused("%v", err)
	}
	if h.To.Own <= 0 {
		return h, nil, refused("a batch does not say where it ends")
	}
	for i := range items {
		a, ok, err := bundle.Validate(items[i], allowed.PreventDeletions)
		if err != nil {
			return h, nil, refused("change of %q: %v", sanitize(a.DocumentID), err)
		}
		if !allowed.Paths.Allows(a.DocumentID) {
			return h, nil, refused("%q is outside the allowed paths", a.DocumentID)
		}
		if ok {
			list = append(list, a)
		}
	}
	return h, list, nil
}

// applyBatch validates and stores a batch.
func (m *importer) applyBatch(ctx context.Context, body []byte) error {
	h, list, err := decodeExternalBatch(body, m.in)
	if err != nil {
		return err
	}
	m.noteBatchMark(h.Mark)
	cmd := &database.ReplicationBatch{Source: m.source, To: bundle.Position{Own: h.To.Own}, External: &bundle.ExternalBatch{Items: list}}
	cmd.External.DeliveredEtag = m.set.external.delivered(m.theirs.GroupID)
	if m.isRestricted {
		cmd.External.Peers = m.set.replicas()
		for i, sender := 0, digest(m.theirs.GroupID); i < len(list); i++ {
			list[i].DropOtherHolders(sender)
		}
	}
	for {
		err = m.store(ctx, cmd)
		// retry if a content was deleted here after fetch found it
		if _, gone := errors.AsType[*blob.MissingError](err); !gone {
			break
		}
	}
	if kind := fault.Of(err); kind == fault.Invalid || kind == fault.TooLarge {
		return refused("%v", err)
	}
	if err != nil {
		return err
	}
	m.ack.Stored = h.To.Own
	m.updatePeer(func(p *peer) {
		p.received.Rows, p.received.Bytes, p.lastReceived = p.received.Rows+int64(h.Items), p.received.Bytes+int64(len(body)), m.set.o.Now()
	})
	return nil
}

func (m *importer) store(ctx context.Context, cmd *database.ReplicationBatch) error {
	uploads := m.set.o.DB.NewUploads()
	defer uploads.Close()
	contents, err := m.fetch(ctx, uploads, cmd.External.Items)
	if err != nil {
		return err
	}
	cmd.Contents = contentsIn(contents)
	for waited := time.Duration(0); ; waited += backoffMin {
		cmd.External.TrimUnknown = waited >= aheadWaitMax
		err := retryWhileDiskFull(ctx, func() error { return m.set.o.DB.Do(ctx, cmd) })
		if _, isAhead := errors.AsType[*bundle.AheadError](err); !isAhead || cmd.External.TrimUnknown ||
			retry.Sleep(ctx, backoffMin) != nil {
			// An *AheadError means that the batch contains a write of another replica of this group
			// that has not arrived here directly yet. In that case the loop waits for the write and
			// retries.
			return err
		}
	}
}

// fetch requests the contents that this replica lacks. It drops attachments whose contents the
// sender no longer has: their documents have changed since, and will be sent again.
func (m *importer) fetch(
	ctx context.Context, uploads *database.Uploads, list []bundle.ValidatedItem,
) (map[blob.Hash]*bundle.Content, error) {
	wanted, err := m.missingContents(list)
	if err != nil {
		return nil, err
	}
	contents, gone := map[blob.Hash]*bundle.Content{}, map[blob.Hash]bool{}
	for chunk := range slices.Chunk(wanted, contentRequestsMax) {
		request := m.ack
		for _, a := range chunk {
			request.Wants = append(request.Wants, a.Hash.String())
		}
		m.pendingContents.Add(int64(len(chunk)))
		if err := m.sendJSON(ackKind, request); err != nil {
			return nil, err
		}
		for _, a := range chunk {
			c, ok, err := m.fetchOne(ctx, uploads, a)
			if err != nil {
				return nil, err
			}
			if gone[a.Hash] = !ok; ok {
				contents[a.Hash] = &c
			}
		}
	}
	for i := range list {
		list[i].Attachments = slices.DeleteFunc(list[i].Attachments, func(a bundle.Attachment) bool { return gone[a.Hash] })
	}
	return contents, uploads.Flush(ctx, slices.Collect(maps.Values(contents)))
}

// missingContents returns one attachment for each content that the sender has to transfer. A
// restricted sender must transfer even a content that is stored here, unless the same document has
// it already. Otherwise knowing a hash would give the sender access to the attachments of documents
// that it may not see.
func (m *importer) missingContents(list []bundle.ValidatedItem) (wanted []bundle.Attachment, err error) {
	store, listed := m.set.o.DB.Store(), map[blob.Hash]bool{}
	return wanted, m.set.o.DB.View(func(tx *storage.ReadTx) error {
		for i := range list {
			var attached map[blob.Hash]bool
			for _, a := range list[i].Attachments {
				here, err := store.HasContent(tx, a.Hash)
				if err == nil && here && m.isRestricted && !m.proven[a.Hash] && !mutation.Is(mutation.TrustHash) {
					if attached == nil {
						attached, err = store.ContentsOf(tx, list[i].DocumentID)
					}
					here = attached[a.Hash]
				}
				if err != nil {
					return err
				}
				if !here && !listed[a.Hash] {
					wanted, listed[a.Hash] = append(wanted, a), true
				}
			}
		}
		return nil
	})
}

func (m *importer) fetchOne(ctx context.Context, uploads *database.Uploads, a bundle.Attachment) (c bundle.Content, ok bool, err error) {
	left := a.Length
	c, ok, err = receiveContent(ctx, uploads, a.Hash, func() (byte, []byte, error) {
		select {
		case next := <-m.chunks:
			if left -= int64(len(next.body)); left < 0 {
				return 0, nil, refused("the content of an attachment is longer than it was said to be")
			}
			return next.kind, next.body, nil
		case <-ctx.Done():
			return 0, nil, ctx.Err()
		}
	})
	if !ok {
		return c, false, err
	}
	if len(m.proven) == provenMax {
		clear(m.proven)
	}
	m.proven[a.Hash] = true
	m.updatePeer(func(p *peer) {
		p.received.Contents, p.received.ContentBytes = p.received.Contents+1, p.received.ContentBytes+c.Length
	})
	return c, true, nil
}

// handleOffer determines which of the offered documents are stored here and on a second replica.
func (m *importer) handleOffer(body []byte, replicated int64) error {
	var o offer
	if json.Unmarshal(body, &o) != nil || len(o.IDs) != len(o.Vectors) || len(o.IDs) == 0 || len(o.IDs) > offerMax {
		return refused("an offer cannot be read")
	}
	m.ack.Has = make([]byte, len(o.IDs))
	return m.set.o.DB.View(func(tx *storage.ReadTx) error {
		for i, id := range o.IDs {
			version, err := changevector.Parse(o.Vectors[i])
			if err != nil || !m.in.Paths.Allows(id) {
				return refused("%q may not be offered", sanitize(id))
			}
			d, ok, err := m.set.o.DB.Store().Get(tx, id)
			if err != nil || !ok || d.Etag > replicated {
				continue // the document is then sent, and any error surfaces when it is applied
			}
			if here, err := changevector.Parse(d.ChangeVector); err == nil &&
				changevector.CompareVersions(version, here) == changevector.Equal {
				m.ack.Has[i] = 1
			}
		}
		return nil
	})
}
