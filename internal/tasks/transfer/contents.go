package transfer

import (
	"context"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// contentTracker tracks the attachment contents that an import has read so far. They are written to
// the database first, and later documents refer to them by hash.
type contentTracker struct {
	chunks  dump.ChunkDecoder
	open    *database.Upload // the content being read, or nil
	hash    string           // hash of the content being read, as given in the file
	pending []*bundle.Content
	// also pending, but embedded in a document of the file, and used only by that document
	inline       []*bundle.Content
	pendingBytes int // total size of the pending contents

	localHashes map[blob.Hash]blob.Hash // local hashes, by the hash that another database system assigned

	mu     sync.Mutex // guards stored, which commands read while more contents arrive
	stored map[blob.Hash]storedContent
}

// storedContent locates a content that has been written.
type storedContent struct {
	number blob.Number
	length int64
}

// find looks up a stored content. It is a bundle.ContentLookup.
func (c *contentTracker) find(h blob.Hash) (bundle.Content, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, ok := c.stored[h]
	return bundle.Content{Number: p.number, Length: p.length, Hash: h}, ok
}

// importChunk imports one chunk of a content.
func (m *importer) importChunk(ctx context.Context, item *dump.Item) error {
	c := &m.contents
	chunk, err := c.chunks.Decode(item.Doc)
	if chunk.Hash == "" {
		c.open = nil
		return err
	}
	if m.options.DryRun {
		if chunk.Off == 0 {
			m.batch.counts[dump.Attachments].ReadCount++
			m.batch.counts[dump.Attachments].WrittenCount++
		}
		return err
	}
	if chunk.Off == 0 {
		if len(c.stored)+len(c.pending) >= contentsMax && m.restore == nil {
			return &dump.TooLargeError{What: "different attachments in one file", Max: contentsMax}
		}
		c.open, c.hash = m.uploads.Begin(), chunk.Hash
		m.batch.counts[dump.Attachments].ReadCount++
	}
	if c.open == nil { // the content's first chunk was invalid
		return err
	}
	if writeErr := c.open.Write(ctx, chunk.Data); writeErr != nil {
		return writeErr
	}
	if chunk.Last() {
		if lastErr := m.finishContent(ctx, item.ForeignHash); lastErr != nil {
			return lastErr
		}
	}
	return err // may refer to the previous content, if that was incomplete
}

// finishContent completes the current content, and queues it to be written with others.
func (m *importer) finishContent(ctx context.Context, foreignHash bool) error {
	c := &m.contents
	content, err := c.open.Finish(ctx)
	c.open = nil
	if err == nil {
		err = m.uploads.Stage(ctx, &content)
	}
	if err != nil {
		return err
	}
	if theirs, ok := blob.ParseHash(c.hash); ok && foreignHash {
		if c.localHashes == nil {
			c.localHashes = map[blob.Hash]blob.Hash{}
		}
		c.localHashes[theirs] = content.Hash
	} else if content.Hash.String() != c.hash {
		return &dump.ChunkError{Hash: c.hash, Msg: "the content has another hash, " + content.Hash.String()}
	}
	c.pending = append(c.pending, &content)
	return m.addPending(ctx, &content)
}

// addPending counts a newly pending content, and flushes the pending contents if there are enough.
func (m *importer) addPending(ctx context.Context, content *bundle.Content) error {
	c := &m.contents
	m.batch.counts[dump.Attachments].WrittenCount++
	if c.pendingBytes += len(content.Rest); c.pendingBytes >= pendingContentBytes || len(c.pending)+len(c.inline) >= pendingContentsMax {
		return m.flushContents(ctx)
	}
	return nil
}

// flushContents writes the pending contents, after which documents can refer to them.
func (m *importer) flushContents(ctx context.Context) error {
	c := &m.contents
	if len(c.pending)+len(c.inline) == 0 {
		return nil
	}
	if err := m.uploads.Flush(ctx, slices.Concat(c.pending, c.inline)); err != nil {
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
