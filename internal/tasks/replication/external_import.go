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
	"github.com/rookerydb/rookery/internal/base/memory"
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
	// positionKey is the key under which this replica stores its position in the sender's feed. It
	// depends on the task, the sending replica and the paths.
	positionKey string
	ack         externalAck
	groupMark   string // the last externalAck.GroupMark that was sent
	// unreplicated holds the positions in the sender's feed whose changes are stored here, but not
	// yet on a second replica. It keeps at most two: the newest, and the oldest, so that the safe
	// position (externalAck.Safe) advances even while batches keep arriving.
	unreplicated []pendingPosition

	// isRestricted is set if this side limits the paths in either direction. The other side is then
	// not trusted with all documents. It must prove that it has a blob (see missingContents), and
	// its change vectors are checked more strictly (see applyBatch).
	isRestricted bool
	transferred  map[blob.Hash]bool // blobs transferred in this session
}

// pendingPosition is a stored position in the sender's feed. It becomes safe once another replica
// has the local writes up to localEtag.
type pendingPosition struct{ stored, localEtag int64 }

func newImporter(x *exchange) *importer {
	names := append([]string{x.set.opts.DB.GroupID(), x.peer.Key, x.remoteHello.Replica}, x.inFlow.Paths.List()...)
	return &importer{
		exchange: x, positionKey: externalPrefix + digest(names...), transferred: map[blob.Hash]bool{},
		isRestricted: x.session.Receive.Paths.limited || x.session.Send != nil && x.session.Send.Paths.limited,
	}
}

// run sends the first acknowledgement, which says where to resume, and then handles batches and
// offers until an error occurs. It acknowledges each of them, and sends another acknowledgement
// whenever the safe position advances.
func (im *importer) run(ctx context.Context) error {
	db := im.set.opts.DB
	furthest, err := im.readFurthest()
	if err != nil {
		return err
	}
	err = db.View(func(tx *storage.ReadTx) error {
		at, err := db.Store().ReplicaPosition(tx, im.positionKey)
		if err != nil {
			return err
		}
		ids, _, err := db.Store().IDs(tx, "", 1)
		im.ack = externalAck{Stored: at.Own, Furthest: furthest, IsEmpty: len(ids) == 0}
		return err
	})
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for needsAck := true; err == nil; {
		if needsAck {
			if err := im.recordPendingPosition(); err != nil {
				return err
			}
		}
		replicated, _, changed := im.set.Replicated()
		if im.advanceSafe(replicated) || needsAck {
			if err := im.sendJSON(ackKind, im.ack); err != nil {
				return err
			}
			im.ack.IsEmpty, im.ack.Furthest, im.ack.Has = false, 0, nil
		}
		if needsAck = false; len(im.unreplicated) == 0 {
			changed = nil
		}
		select {
		case next := <-im.requests:
			if next.kind == offerKind {
				err = im.handleOffer(next.body, replicated)
			} else {
				err = im.applyBatch(ctx, next)
			}
			im.ack.Answered, needsAck = im.ack.Answered+1, true
		case <-changed:
		case <-ticker.C:
			err = im.reportGroupMark()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// recordPendingPosition adds ack.Stored to the unreplicated positions, together with the local etag
// that a second replica must reach to make it safe. It also updates ack.Mark.
func (im *importer) recordPendingPosition() error {
	return im.set.opts.DB.View(func(tx *storage.ReadTx) error {
		last, err := im.set.opts.DB.Store().LastEtag(tx)
		if err != nil {
			return err
		}
		im.unreplicated = append(im.unreplicated[:min(len(im.unreplicated), 1)], pendingPosition{im.ack.Stored, last})
		im.ack.Mark, err = im.set.highWaterMark(tx)
		return err
	})
}

// advanceSafe advances ack.Safe over the positions whose changes a second replica now has, and
// reports whether it moved. replicated is the local etag that such a replica has reached. The
// sender must remain able to resend the changes after ack.Safe, because this replica may be lost.
//
// mutation.AckUnreplicated is a deliberate bug that only mutation tests enable.
func (im *importer) advanceSafe(replicated int64) (advanced bool) {
	for len(im.unreplicated) > 0 && (im.unreplicated[0].localEtag <= replicated || mutation.Is(mutation.AckUnreplicated)) {
		im.ack.Safe, im.unreplicated, advanced = im.unreplicated[0].stored, im.unreplicated[1:], true
	}
	return advanced
}

// decodeExternalBatch decodes and validates a batch from outside the group. Any error is a
// *RefusedError.
func decodeExternalBatch(body []byte, allowed *Flow) (h batchHeader, items []bundle.ValidatedItem, err error) {
	if n, _ := binary.Uvarint(body); n > externalHeaderBytesMax {
		return h, nil, refusedf("the header of a batch is too long")
	}
	h, decoded, err := decodeBatch(body)
	if err != nil {
		return h, nil, refusedf("%v", err)
	}
	if h.To.Own <= 0 {
		return h, nil, refusedf("a batch has no end position")
	}
	for i := range decoded {
		item, ok, err := bundle.Validate(decoded[i], allowed.PreventDeletions)
		if err != nil {
			return h, nil, refusedf("change of %q: %v", sanitize(item.DocumentID), err)
		}
		if !allowed.Paths.Allows(item.DocumentID) {
			return h, nil, refusedf("%q is outside the allowed paths", item.DocumentID)
		}
		if ok {
			items = append(items, item)
		}
	}
	return h, items, nil
}

// applyBatch validates and stores a batch. It takes two precautions with a restricted sender (see
// isRestricted). It removes all holders but the sender's own group from the change vectors. It also
// does not accept change vectors that name writes not yet received from this group's other replicas
// (see store).
func (im *importer) applyBatch(ctx context.Context, received message) error {
	defer im.importMemory.work.Release()
	ctx = memory.NewContext(ctx, im.importMemory.workAccount)
	body, err := im.importMemory.load(ctx, received.head, received.body)
	if err != nil {
		return err
	}
	h, items, err := decodeExternalBatch(body, im.inFlow)
	if err != nil {
		return err
	}
	// If this replica was rolled back, the batch may bring back writes that it has lost. They would
	// replace the newer local writes that have reused their etags, so check for a rollback before
	// storing the batch.
	if err := im.set.epochs.verifyExternal(ctx, h.Furthest); err != nil {
		return err
	}
	im.recordBatchMark(h.Mark)
	cmd := &database.ReplicationBatch{Source: im.positionKey, To: bundle.Position{Own: h.To.Own}, External: &bundle.ExternalBatch{Items: items}}
	cmd.FurthestKey = im.furthestKey()
	if len(items) == h.Items { // otherwise the indexes of the traces no longer match
		cmd.Traces = h.tracedItems()
	}
	cmd.External.DeliveredEtag = im.set.external.deliveredEtag(im.remoteHello.GroupID)
	if im.isRestricted {
		cmd.External.Peers = im.set.replicaIDs()
		for i, sender := 0, digest(im.remoteHello.GroupID); i < len(items); i++ {
			items[i].DropOtherHolders(sender)
		}
	}
	for {
		err = im.store(ctx, cmd)
		// Try again if a blob that fetch found locally was deleted before the batch was written.
		if _, isMissing := errors.AsType[*blob.MissingError](err); !isMissing {
			break
		}
	}
	if kind := fault.Of(err); kind == fault.Invalid || kind == fault.TooLarge {
		return refusedf("%v", err)
	}
	if err != nil {
		return err
	}
	im.ack.Stored = h.To.Own
	im.updatePeer(func(p *peer) {
		p.received.Rows, p.received.Bytes, p.lastReceived = p.received.Rows+int64(h.Items), p.received.Bytes+int64(len(body)), im.set.opts.Now()
	})
	return nil
}

// store fetches the missing blobs of a batch, and stores the batch.
//
// A *bundle.UnknownWriteError means that the batch refers to a write of this group that this
// replica does not have. Usually that write is on its way from another replica, so store retries.
// After missingWriteWaitMax it stores the batch with such writes removed from the change vectors.
func (im *importer) store(ctx context.Context, cmd *database.ReplicationBatch) error {
	uploads := im.set.opts.DB.NewUploads()
	defer uploads.Close()
	contents, err := im.fetch(ctx, uploads, cmd.External.Items)
	if err != nil {
		return err
	}
	cmd.Contents = newContentLookup(contents)
	for waited := time.Duration(0); ; waited += backoffMin {
		cmd.External.TrimUnknown = waited >= missingWriteWaitMax
		err := retryWhileDiskFull(ctx, func() error { return im.set.opts.DB.Do(ctx, cmd) })
		if _, isAhead := errors.AsType[*bundle.UnknownWriteError](err); !isAhead || cmd.External.TrimUnknown ||
			retry.Sleep(ctx, backoffMin) != nil {
			return err
		}
	}
}

// fetch requests the blobs that this replica lacks. It drops attachments whose blobs the sender no
// longer has: their documents have changed since, and will be sent again.
func (im *importer) fetch(
	ctx context.Context, uploads *database.Uploads, items []bundle.ValidatedItem,
) (map[blob.Hash]*bundle.Content, error) {
	wanted, err := im.missingContents(items)
	if err != nil {
		return nil, err
	}
	contents, isMissing := map[blob.Hash]*bundle.Content{}, map[blob.Hash]bool{}
	for chunk := range slices.Chunk(wanted, contentRequestsMax) {
		request := im.ack
		for _, a := range chunk {
			request.Wants = append(request.Wants, a.Hash.String())
		}
		im.pendingContents.Add(int64(len(chunk)))
		if err := im.sendJSON(ackKind, request); err != nil {
			return nil, err
		}
		for _, a := range chunk {
			c, ok, err := im.fetchOne(ctx, uploads, a)
			if err != nil {
				return nil, err
			}
			if isMissing[a.Hash] = !ok; ok {
				contents[a.Hash] = &c
			}
		}
	}
	for i := range items {
		items[i].Attachments = slices.DeleteFunc(items[i].Attachments, func(a bundle.Attachment) bool { return isMissing[a.Hash] })
	}
	return contents, uploads.Flush(ctx, slices.Collect(maps.Values(contents)))
}

// missingContents returns one attachment for each blob that the sender has to transfer. A
// restricted sender must transfer even a blob that is stored here, unless the same document has it
// already or the sender has transferred it in this session. Otherwise knowing a hash would give the
// sender access to the attachments of documents that it may not see.
//
// mutation.TrustAttachmentHash is a deliberate bug that only mutation tests enable.
func (im *importer) missingContents(items []bundle.ValidatedItem) (wanted []bundle.Attachment, err error) {
	store, listed := im.set.opts.DB.Store(), map[blob.Hash]bool{}
	return wanted, im.set.opts.DB.View(func(tx *storage.ReadTx) error {
		for i := range items {
			var attached map[blob.Hash]bool
			for _, a := range items[i].Attachments {
				isStored, err := store.HasContent(tx, a.Hash)
				if err == nil && isStored && im.isRestricted && !im.transferred[a.Hash] && !mutation.Is(mutation.TrustAttachmentHash) {
					if attached == nil {
						attached, err = store.ContentHashes(tx, items[i].DocumentID)
					}
					isStored = attached[a.Hash]
				}
				if err != nil {
					return err
				}
				if !isStored && !listed[a.Hash] {
					wanted, listed[a.Hash] = append(wanted, a), true
				}
			}
		}
		return nil
	})
}

// fetchOne receives the next requested blob, which must belong to the given attachment. ok is false
// if the sender no longer has it.
func (im *importer) fetchOne(ctx context.Context, uploads *database.Uploads, a bundle.Attachment) (c bundle.Content, ok bool, err error) {
	remaining := a.Length
	c, ok, err = receiveContent(ctx, uploads, a.Hash, func() (byte, []byte, error) {
		select {
		case next := <-im.chunks:
			if remaining -= int64(len(next.body)); remaining < 0 {
				return 0, nil, refusedf("the content of an attachment is longer than declared")
			}
			return next.kind, next.body, nil
		case <-ctx.Done():
			return 0, nil, ctx.Err()
		}
	})
	if !ok {
		return c, false, err
	}
	if len(im.transferred) == transferredContentsMax {
		clear(im.transferred)
	}
	im.transferred[a.Hash] = true
	im.updatePeer(func(p *peer) {
		p.received.Contents, p.received.ContentBytes = p.received.Contents+1, p.received.ContentBytes+c.Length
	})
	return c, true, nil
}

// handleOffer determines which of the offered documents are stored both here and on a second
// replica. replicated is the local etag up to which a second replica has this replica's writes.
func (im *importer) handleOffer(body []byte, replicated int64) error {
	var o offer
	if json.Unmarshal(body, &o) != nil || len(o.IDs) != len(o.Vectors) || len(o.IDs) == 0 || len(o.IDs) > offerMax {
		return refusedf("an offer cannot be read")
	}
	im.ack.Has = make([]byte, len(o.IDs))
	return im.set.opts.DB.View(func(tx *storage.ReadTx) error {
		for i, id := range o.IDs {
			version, err := changevector.Parse(o.Vectors[i])
			if err != nil || !im.inFlow.Paths.Allows(id) {
				return refusedf("%q may not be offered", sanitize(id))
			}
			d, ok, err := im.set.opts.DB.Store().Get(tx, id)
			if err != nil || !ok || d.Etag > replicated {
				continue // the document is then sent, and any error surfaces when it is applied
			}
			if storedVersion, err := changevector.Parse(d.ChangeVector); err == nil &&
				changevector.CompareVersions(version, storedVersion) == changevector.Equal {
				im.ack.Has[i] = 1
			}
		}
		return nil
	})
}
