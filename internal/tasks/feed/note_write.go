package feed

import "github.com/rookerydb/rookery/internal/storage"

// NoteWrite has AwaitCopy wait for all that is written by now, too. It is for a consumer that keeps what became of a row in the database: without the removal of a retry, the next
// owner would deliver it again. Errors are storage's.
func (c *Cursor) NoteWrite() error {
	return c.db.View(func(tx *storage.ReadTx) error {
		last, err := c.db.Store().LastEtag(tx)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.newest = max(c.newest, last)
		return err
	})
}
