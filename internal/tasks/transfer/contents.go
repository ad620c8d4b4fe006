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
type contents struct {
	chunks  dump.Chunks
	open    *database.Upload // the content being read, or nil
	hash    string           // its hash as given in the file
	waiting []*bundle.Content
	inline  []*bundle.Content // also pending, but each only for the document that contained it
	bytes   int               // total size of the pending contents

	ours map[blob.Hash]blob.Hash // local hashes, by the hash that another database system assigned

	mu sync.Mutex // guards stored, which commands read while more contents arrive
	of map[blob.Hash]placed
}

// storedContent locates a content that has been written.
type placed struct {
	number blob.Number
	length int64
}

// find looks up a stored content. It is a bundle.Contents.
func (c *contents) find(h blob.Hash) (bundle.Content, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, ok := c.of[h]
	return bundle.Content{Number: p.number, Length: p.length, Hash: h}, ok
}

// importChunk imports one chunk of a content.
func (m *importer) takeChunk(ctx context.Context, item *dump.Item) error {
	c := &m.contents
	chunk, err := c.chunks.Take(item.Doc)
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
		if len(c.of)+len(c.waiting) >= contentsMax && m.restore == nil {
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
		if lastErr := m.endContent(ctx, item.ForeignHash); lastErr != nil {
			return lastErr
		}
	}
	return err // may refer to the previous content, if that was incomplete
}

// finishContent completes the current content, and queues it to be written with others.
func (m *importer) endContent(ctx context.Context, foreignHash bool) error {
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
		if c.ours == nil {
			c.ours = map[blob.Hash]blob.Hash{}
		}
		c.ours[theirs] = content.Hash
	} else if content.Hash.String() != c.hash {
		return &dump.ChunkError{Hash: c.hash, Msg: "the content has another hash, " + content.Hash.String()}
	}
	c.waiting = append(c.waiting, &content)
	return m.waitsNow(ctx, &content)
}

// addPending counts a newly pending content, and flushes the pending contents if there are enough.
func (m *importer) waitsNow(ctx context.Context, content *bundle.Content) error {
	c := &m.contents
	m.batch.counts[dump.Attachments].WrittenCount++
	if c.bytes += len(content.Rest); c.bytes >= settleBytes || len(c.waiting)+len(c.inline) >= settleCount {
		return m.settle(ctx)
	}
	return nil
}

// flushContents writes the pending contents, after which documents can refer to them.
func (m *importer) settle(ctx context.Context) error {
	c := &m.contents
	if len(c.waiting)+len(c.inline) == 0 {
		return nil
	}
	if err := m.uploads.Settle(ctx, slices.Concat(c.waiting, c.inline)); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of == nil {
		c.of = map[blob.Hash]placed{}
	}
	for _, content := range c.waiting {
		c.of[content.Hash] = placed{content.Number, content.Length}
	}
	c.waiting, c.inline, c.bytes = c.waiting[:0], nil, 0
	return nil
}
