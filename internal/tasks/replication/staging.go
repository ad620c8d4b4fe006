package replication

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// A replica applies changes in order, and applies a document only when it has the contents of the
// document's attachments. If it fetched a large blob when the document arrived, all later writes
// would wait for that transfer. Large blobs are therefore staged: the other replicas fetch a blob
// after a client has uploaded it, and before the command that attaches it gets its etag. Only that
// client's request waits. Staging is an optimization: a replica that lacks a blob when the document
// arrives fetches it then.

// StagingService asks a replica to fetch a blob that is not attached yet. The request is a
// ContentRequest, which ReadContentRequest reads.
const StagingService = "replicate/staging"

// errNotStaged reports that a replica has declined to stage a blob, or could not get it.
var errNotStaged = errors.New("the content was not staged")

// staging holds the blobs staged at the request of other replicas. A blob leaves it when a received
// batch claims it, or when it is discarded.
type staging struct {
	chunksSent atomic.Int64 // counted by SendContent; shows that transfers are making progress

	mu       sync.Mutex // guards contents
	contents map[blob.Hash]*stagedContent
}

// stagedContent is one blob that is being fetched, or is stored and waits for its document. The
// field uploads owns the stored data until then. The goroutine that removes the blob from
// staging.contents must close uploads, or move its data into a batch (see claim).
type stagedContent struct {
	source  string        // tag of the node that has the content
	fetched chan struct{} // closed when content is set, or after a failed fetch was removed
	claimed chan struct{} // closed when a batch has claimed the content
	uploads *database.Uploads
	content bundle.Content
}

// Stage asks the replicas that are up to date to fetch an uploaded blob. It returns when a majority
// has the blob, when all requests have ended, or when no transfer has made progress for
// stagingStallTimeout. Replicas that have not finished by then continue to fetch. The only error is
// ctx.Err().
//
// With a holdKey, it gives the other replicas as much time again as the majority took. A replica of a
// strict database serves no requests while it lacks a blob that is attached.
func (s *Set) Stage(ctx context.Context, hash blob.Hash, holdKey string) (hasMajority bool, _ error) {
	request := ContentRequest{Hash: s.encodeHash(hash), HoldKey: holdKey}
	quorum := s.quorum.Load()
	s.mu.Lock()
	var tags []string
	for _, l := range s.upToDateLinksLocked(quorum) {
		tags = append(tags, l.member.Tag)
	}
	s.mu.Unlock()
	if holdKey != "" { // The log keeps a replica current even while its link is reconnecting.
		tags = quorum.Tags
	}

	var requests sync.WaitGroup
	defer requests.Wait()
	requestCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, len(tags))
	for _, tag := range tags {
		requests.Go(func() { results <- s.requestStaging(requestCtx, tag, request) })
	}
	start := time.Now()
	hasMajority, pending := s.awaitStaging(ctx, results, len(tags), quorum.AcksNeeded)
	if hasMajority && holdKey != "" {
		graceCtx, cancel := context.WithTimeout(ctx, min(max(time.Since(start), holdGraceMin), holdGraceMax))
		defer cancel()
		s.awaitStaging(graceCtx, results, pending, pending)
	}
	return hasMajority, ctx.Err()
}

// awaitStaging waits for the given number of successes among the pending results, and returns how many
// results are still pending.
func (s *Set) awaitStaging(ctx context.Context, results <-chan error, pending, needed int) (ok bool, _ int) {
	stall := time.NewTicker(stagingStallTimeout)
	defer stall.Stop()
	for sent := s.staging.chunksSent.Load(); needed > 0 && pending > 0; {
		select {
		case err := <-results:
			pending--
			if err == nil {
				needed--
			}
		case <-stall.C:
			before := sent
			if sent = s.staging.chunksSent.Load(); sent == before {
				return false, pending
			}
		case <-s.ctx.Done():
			return false, pending
		case <-ctx.Done():
			return false, pending
		}
	}
	return needed <= 0, pending
}

// ReleaseUpload asks the other replicas to drop the blob that Stage has made them hold.
func (s *Set) ReleaseUpload(ctx context.Context, holdKey string) {
	var requests sync.WaitGroup
	for _, tag := range s.quorum.Load().Tags {
		requests.Go(func() { _ = s.requestStaging(ctx, tag, ContentRequest{HoldKey: holdKey}) })
	}
	requests.Wait()
}

// changeHold serves a request of StagingService that has a HoldKey.
func (s *Set) changeHold(ctx context.Context, source string, req ContentRequest) error {
	if req.Hash == "" {
		return s.opts.DB.ReleaseUpload(ctx, req.HoldKey)
	}
	hash, ok := s.decodeHash(req.Hash)
	if !ok {
		return errNotStaged
	}
	staged := &stagedContent{source: source, uploads: s.opts.DB.NewUploads()}
	defer staged.uploads.Close()
	if err := s.fetchStaged(ctx, req, hash, staged); err != nil {
		return err
	}
	return staged.uploads.Hold(ctx, &staged.content, req.HoldKey)
}

// requestStaging asks the replica on the node with the given tag to fetch a blob, and returns nil
// once the replica has stored it. A node that runs an older build refuses the service.
func (s *Set) requestStaging(ctx context.Context, tag string, req ContentRequest) error {
	conn, err := s.opts.Dial(ctx, tag, StagingService)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	req.Database, req.GroupID = s.opts.DB.Name(), s.opts.DB.GroupID()
	body, err := json.Marshal(req)
	if err != nil {
		return err
	}
	if err := conn.Send(openKind, body); err != nil {
		return err
	}
	kind, _, err := conn.Receive()
	if err == nil && kind != ackKind {
		return errNotStaged
	}
	return err
}

// ReceiveStaging serves a request of StagingService. It fetches the content, acknowledges the
// request, and keeps the content until a batch claims it, stagedLifetime has passed or ctx ends.
func (s *Set) ReceiveStaging(ctx context.Context, conn *transport.Conn, req ContentRequest) error {
	if req.HoldKey != "" {
		if err := s.changeHold(ctx, conn.Peer.Tag, req); err != nil {
			return err
		}
		return conn.Send(ackKind, nil)
	}
	hash, ok := s.decodeHash(req.Hash)
	if !ok {
		return bundle.InvalidItem("the hash is invalid, or was encrypted with another key")
	}
	var stored bool
	err := s.opts.DB.View(func(tx *storage.ReadTx) (err error) {
		stored, err = s.opts.DB.Store().HasContent(tx, hash)
		return err
	})
	if err != nil {
		return err
	}
	if stored {
		return conn.Send(ackKind, nil)
	}
	staged := &stagedContent{
		source:  conn.Peer.Tag,
		fetched: make(chan struct{}),
		claimed: make(chan struct{}),
		uploads: s.opts.DB.NewUploads(),
	}
	if !s.staging.add(hash, staged) {
		return errNotStaged
	}
	if err := s.fetchStaged(ctx, req, hash, staged); err != nil {
		s.staging.discard(hash, staged)
		close(staged.fetched)
		return err
	}
	close(staged.fetched)
	defer s.staging.discard(hash, staged)
	// Ignore the error: the source closes the connection once a majority has the content.
	_ = conn.Send(ackKind, nil)
	_ = conn.Close()
	expiry := time.NewTimer(stagedLifetime)
	defer expiry.Stop()
	select {
	case <-staged.claimed:
	case <-expiry.C:
	case <-ctx.Done():
	case <-s.ctx.Done():
	}
	return nil
}

// fetchStaged fetches a blob from its source and writes all of it to the disk.
func (s *Set) fetchStaged(ctx context.Context, req ContentRequest, h blob.Hash, staged *stagedContent) error {
	r := &receiver{set: s, source: OpenRequest{Database: req.Database, GroupID: req.GroupID, Tag: staged.source}}
	content, ok, err := r.fetchOne(ctx, staged.uploads, h)
	if err != nil {
		return err
	}
	if !ok {
		return errNotStaged
	}
	staged.content = content
	return staged.uploads.Flush(ctx, []*bundle.Content{&staged.content})
}

// add registers c. It returns false if the blob is already being staged, or if the limit of
// stagedMax blobs is reached.
func (st *staging) add(h blob.Hash, c *stagedContent) bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.contents[h] != nil || len(st.contents) >= stagedMax {
		return false
	}
	if st.contents == nil {
		st.contents = map[blob.Hash]*stagedContent{}
	}
	st.contents[h] = c
	return true
}

// remove unregisters c, and reports whether c was still registered. If so, the caller now owns its
// uploads.
func (st *staging) remove(h blob.Hash, c *stagedContent) bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.contents[h] != c {
		return false
	}
	delete(st.contents, h)
	return true
}

// discard releases c unless a batch has claimed it.
func (st *staging) discard(h blob.Hash, c *stagedContent) {
	if st.remove(h, c) {
		c.uploads.Close()
	}
}

// claim moves a staged blob into the uploads of a batch from the source node; ok is false if the
// blob is not staged. It waits for a running transfer only if that transfer also comes from that
// node, because the link to another node may be much slower.
func (st *staging) claim(
	ctx context.Context, source string, h blob.Hash, into *database.Uploads,
) (content bundle.Content, ok bool) {
	st.mu.Lock()
	staged := st.contents[h]
	st.mu.Unlock()
	if staged == nil {
		return content, false
	}
	if staged.source == source {
		select {
		case <-staged.fetched:
		case <-ctx.Done():
		}
	}
	select {
	case <-staged.fetched:
	default:
		return content, false
	}
	if !st.remove(h, staged) {
		return content, false
	}
	into.Adopt(staged.uploads)
	close(staged.claimed)
	return staged.content, true
}

// claimOrFetch returns a locally staged blob, or else fetches it as fetchOne does.
func (r *receiver) claimOrFetch(
	ctx context.Context, uploads *database.Uploads, h blob.Hash,
) (c bundle.Content, ok bool, err error) {
	if c, ok := r.set.staging.claim(ctx, r.source.Tag, h, uploads); ok {
		return c, true, nil
	}
	return r.fetchOne(ctx, uploads, h)
}
