package transfer

import (
	"context"
	"encoding/base64"
	"hash"
	"slices"
	"sync"

	"golang.org/x/crypto/blake2b"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// contentTracker tracks the attachment contents that an import has read so far. They are written to
// the database first, and later documents refer to them by hash.
type contentTracker struct {
	chunks    dump.ChunkDecoder
	upload    *database.Upload // the content being read, or nil
	hash      string           // hash of the content being read, as given in the file
	ravenHash hash.Hash        // RavenDB's hash of that content, BLAKE2b-256; nil for Rookery's dumps
	// pending holds the contents that have been read completely, and that flushContents has not
	// written yet.
	pending []*bundle.Content
	// inline is like pending, for the contents that are embedded in a document of the file. Only
	// that document uses them, so they are not added to contentTracker.stored.
	inline       []*bundle.Content
	pendingBytes int // bytes of pending and inline that are still in memory

	// localHashes is used for a file from another database system, which computes hashes
	// differently. It maps a blob's hash in the file to its hash on this server.
	localHashes map[blob.Hash]blob.Hash

	mu     sync.Mutex // guards stored, which the committer reads through find while more contents arrive
	stored map[blob.Hash]storedContent
}

// storedContent locates a blob that has been written.
type storedContent struct {
	number blob.Number
	length int64
}

// find looks up a stored blob. It is a bundle.ContentLookup.
func (c *contentTracker) find(h blob.Hash) (bundle.Content, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	stored, ok := c.stored[h]
	return bundle.Content{Number: stored.number, Length: stored.length, Hash: h}, ok
}

// importChunk imports one chunk of an attachment's content. A dry run only counts the content.
func (imp *importer) importChunk(ctx context.Context, item *dump.Item) error {
	c := &imp.contents
	chunk, err := c.chunks.Decode(item.Doc)
	if chunk.Hash == "" {
		c.upload = nil
		return err
	}
	if imp.options.DryRun {
		if chunk.Off == 0 {
			imp.batch.counts[dump.Attachments].ReadCount++
			imp.batch.counts[dump.Attachments].WrittenCount++
		}
		return err
	}
	if chunk.Off == 0 {
		if len(c.stored)+len(c.pending) >= contentsMax && imp.restore == nil {
			return &dump.TooLargeError{What: "different attachments in one file", Max: contentsMax}
		}
		c.upload, c.hash = imp.uploads.Begin(), chunk.Hash
		c.ravenHash = nil
		if item.ForeignHash {
			c.ravenHash, _ = blake2b.New256(nil) // It fails only for a key that is too long.
		}
		imp.batch.counts[dump.Attachments].ReadCount++
	}
	if c.upload == nil { // the content's first chunk was invalid, so its other chunks are dropped
		return err
	}
	if writeErr := c.upload.Write(ctx, chunk.Data); writeErr != nil {
		return writeErr
	}
	if c.ravenHash != nil {
		c.ravenHash.Write(chunk.Data)
	}
	if chunk.IsLast() {
		if lastErr := imp.finishContent(ctx); lastErr != nil {
			return lastErr
		}
	}
	// a valid chunk can come with an error from Decode, which reports that the previous content was
	// incomplete
	return err
}

// finishContent completes the current content, and queues it to be written with others. It checks
// the content against the hash in the file. If ravenHash is set, that hash was computed by
// RavenDB, and is recorded in localHashes. A mismatch is then an omission, and the content is kept.
func (imp *importer) finishContent(ctx context.Context) error {
	c := &imp.contents
	content, err := c.upload.Finish(ctx)
	c.upload = nil
	if err == nil {
		err = imp.uploads.Stage(ctx, &content)
	}
	if err != nil {
		return err
	}
	if fileHash, ok := blob.ParseHash(c.hash); ok && c.ravenHash != nil {
		if c.localHashes == nil {
			c.localHashes = map[blob.Hash]blob.Hash{}
		}
		c.localHashes[fileHash] = content.Hash
		if fileHash != content.Hash && base64.StdEncoding.EncodeToString(c.ravenHash.Sum(nil)) != c.hash {
			imp.batch.omit("the original content of the attachment with hash %s: the file's copy does not match that hash, "+
				"and was imported with hash %s", c.hash, content.Hash)
		}
	} else if content.Hash.String() != c.hash {
		return &dump.ChunkError{Hash: c.hash, Msg: "the content has a different hash, " + content.Hash.String()}
	}
	c.pending = append(c.pending, &content)
	return imp.countPendingAndFlushIfFull(ctx, &content)
}

// countPendingAndFlushIfFull counts a newly added pending or inline blob, and flushes those blobs
// if they have reached pendingContentBytes or pendingContentsMax.
func (imp *importer) countPendingAndFlushIfFull(ctx context.Context, content *bundle.Content) error {
	c := &imp.contents
	imp.batch.counts[dump.Attachments].WrittenCount++
	if c.pendingBytes += len(content.Rest); c.pendingBytes >= pendingContentBytes || len(c.pending)+len(c.inline) >= pendingContentsMax {
		return imp.flushContents(ctx)
	}
	return nil
}

// flushContents writes the pending contents, after which documents can refer to them.
func (imp *importer) flushContents(ctx context.Context) error {
	c := &imp.contents
	if len(c.pending)+len(c.inline) == 0 {
		return nil
	}
	if err := imp.uploads.Flush(ctx, slices.Concat(c.pending, c.inline)); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stored == nil {
		c.stored = map[blob.Hash]storedContent{}
	}
	for _, content := range c.pending {
		c.stored[content.Hash] = storedContent{content.Number, content.Length}
	}
	c.pending, c.inline, c.pendingBytes = c.pending[:0], nil, 0
	return nil
}
