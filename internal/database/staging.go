package database

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// Stage copies a large content of these uploads to the other replicas, so that the writes after the
// command that attaches it need not wait for its transfer. It does nothing for a small content.
// OpenContent finds the content from now until Close. The errors are the same as for Do.
func (u *Uploads) Stage(ctx context.Context, c *bundle.Content) error {
	replicas := u.db.replicas.Load()
	if replicas == nil || c.Length < stagedBytesMin {
		return nil
	}
	if err := u.Flush(ctx, []*bundle.Content{c}); err != nil {
		return err
	}
	u.db.cleaner.publishUpload(u, blob.Blob{Hash: c.Hash, Length: c.Length, Number: c.Number})
	return (*replicas).Stage(ctx, c.Hash)
}

// Adopt takes ownership of the data that other has written. other must not be in use, and need not
// be closed.
func (u *Uploads) Adopt(other *Uploads) {
	c := &u.db.cleaner
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range other.numbers {
		if c.uploads[n] == other {
			c.uploads[n] = u
			u.numbers = append(u.numbers, n)
		}
	}
	other.numbers = nil
}

// publishUpload makes a complete upload readable until endUploads.
func (c *cleaner) publishUpload(u *Uploads, b blob.Blob) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.published == nil {
		c.published = map[*Uploads][]blob.Blob{}
	}
	c.published[u] = append(c.published[u], b)
}

// beginReadUpload is beginRead for a published upload; ok is false if none has the hash.
func (c *cleaner) beginReadUpload(h blob.Hash) (b blob.Blob, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, list := range c.published {
		for _, b := range list {
			if b.Hash == h {
				c.readers[b.Number]++
				return b, true
			}
		}
	}
	return b, false
}
