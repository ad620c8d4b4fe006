package feed

import "github.com/rookerydb/rookery/internal/storage"

// NoteWrite makes AwaitReplication also wait for everything written to the database so far. It is
// for consumers that store the outcome of a row in the database. For example, if the removal of a
// dead letter that was retried were not replicated, the next owner would deliver its document
// again. NoteWrite returns only storage errors.
func (c *Cursor) NoteWrite() error {
	return c.db.View(func(tx *storage.ReadTx) error {
		last, err := c.db.Store().LastEtag(tx)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.lastClosed = max(c.lastClosed, last)
		return err
	})
}
