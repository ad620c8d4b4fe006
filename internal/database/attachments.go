package database

import (
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// PutAttachment attaches a content that was read by Uploads to a document.
type PutAttachment struct {
	In          bundle.PutAttachment
	DocumentPut *Put // if not nil, an earlier put in the same batch that supplies the document ID once it has run
	Out         bundle.AttachResult
}

// Run implements Command.
func (c *PutAttachment) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	if c.DocumentPut != nil {
		c.In.DocumentID = c.DocumentPut.Out.ID
	}
	c.Out, err = store.PutAttachment(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *PutAttachment) SizeBytes() int { return len(c.In.Content.Rest) }

// DeleteAttachment removes an attachment. It succeeds for a missing attachment, unless Expected
// requires one.
type DeleteAttachment struct {
	DocumentID, Name string
	Expected         docstore.Expected
	DocumentVector   string // the document's new change vector; empty if there was nothing to delete
}

// Run implements Command.
func (c *DeleteAttachment) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.DocumentVector, err = store.DeleteAttachment(tx, c.DocumentID, c.Name, c.Expected)
	return err
}

// SizeBytes implements Command.
func (c *DeleteAttachment) SizeBytes() int { return len(c.DocumentID) }

// CopyAttachment copies an attachment to another document or to another name.
type CopyAttachment struct {
	In  bundle.AttachmentTransfer
	Out bundle.AttachResult
}

// Run implements Command.
func (c *CopyAttachment) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out, err = store.CopyAttachment(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *CopyAttachment) SizeBytes() int { return len(c.In.DocumentID) }

// MoveAttachment is like CopyAttachment, but removes the source attachment.
type MoveAttachment struct {
	In  bundle.AttachmentTransfer
	Out bundle.AttachResult
}

// Run implements Command.
func (c *MoveAttachment) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out, err = store.MoveAttachment(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *MoveAttachment) SizeBytes() int { return len(c.In.DocumentID) }
