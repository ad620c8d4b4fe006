package database

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// Stage copies a large upload to the other replicas before a command attaches it. Otherwise
// replication would have to transfer the content with that command, and all later writes would wait
// behind it. Stage does nothing for a small upload.
//
// DB.OpenContent finds the content from now until u is closed, although nothing references it yet.
// The errors are the same as for DB.Do.
func (u *Uploads) Stage(ctx context.Context, c *bundle.Content) error {
	replicas := u.db.replicas.Load()
	if replicas == nil || c.Length < stagedBytesMin {
		return nil
	}
	if err := u.Flush(ctx, []*bundle.Content{c}); err != nil {
		return err
	}
	u.db.cleaner.addStaged(u, blob.Blob{Hash: c.Hash, Length: c.Length, Number: c.Number})
	if u.db.IsStrict() {
		return u.holdOnMajority(ctx, *replicas, c)
	}
	_, err := (*replicas).Stage(ctx, c.Hash, "")
	return err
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
	u.held = append(u.held, other.held...)
	other.held = nil
}

// addStaged makes the complete upload b readable by its hash, for Uploads.Stage, until endUploads.
func (c *cleaner) addStaged(u *Uploads, b blob.Blob) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.staged == nil {
		c.staged = map[*Uploads][]blob.Blob{}
	}
	c.staged[u] = append(c.staged[u], b)
}

// beginReadStaged is like beginRead, for the staged upload with the given hash (see addStaged). ok
// is false if there is none.
func (c *cleaner) beginReadStaged(h blob.Hash) (b blob.Blob, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, list := range c.staged {
		for _, b := range list {
			if b.Hash == h {
				c.readers[b.Number]++
				return b, true
			}
		}
	}
	return b, false
}
