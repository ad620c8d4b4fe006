package transfer

import (
	"context"
	"sync"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// contents are those of attachments that came so far: they are in the database, and documents that come later ask for them by their hashes.
type contents struct {
	chunks  dump.Chunks
	open    *database.Upload // the content that is coming; nil: none
	hash    string           // as the file calls it
	waiting []*bundle.Content
	bytes   int // of those that wait

	mu sync.Mutex // guards what follows, which commands read while others come
	of map[blob.Hash]placed
}

// placed is where a content was written.
type placed struct {
	number blob.Number
	length int64
}

// find implements bundle.Contents.
func (c *contents) find(h blob.Hash) (bundle.Content, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, ok := c.of[h]
	return bundle.Content{Number: p.number, Length: p.length, Hash: h}, ok
}

// takeChunk takes a piece of a content.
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
	if c.open == nil { // its beginning was bad
		return err
	}
	if writeErr := c.open.Write(ctx, chunk.Data); writeErr != nil {
		return writeErr
	}
	if chunk.Last() {
		if lastErr := m.endContent(ctx); lastErr != nil {
			return lastErr
		}
	}
	return err // may speak of the content before, that had no end
}

// endContent keeps the content that has come to its end, to be written with others.
func (m *importer) endContent(ctx context.Context) error {
	c := &m.contents
	content, err := c.open.Finish(ctx)
	c.open = nil
	if err != nil {
		return err
	}
	if content.Hash.String() != c.hash {
		return &dump.ChunkError{Hash: c.hash, Msg: "the content has another hash, " + content.Hash.String()}
	}
	m.batch.counts[dump.Attachments].WrittenCount++
	c.waiting = append(c.waiting, &content)
	if c.bytes += len(content.Rest); c.bytes >= settleBytes || len(c.waiting) >= settleCount {
		return m.settle(ctx)
	}
	return nil
}

// settle writes the contents that wait. From then on documents find them.
func (m *importer) settle(ctx context.Context) error {
	c := &m.contents
	if len(c.waiting) == 0 {
		return nil
	}
	if err := m.uploads.Settle(ctx, c.waiting); err != nil {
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
	c.waiting, c.bytes = c.waiting[:0], 0
	return nil
}
