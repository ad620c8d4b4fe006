package database

import (
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// PutAttachment adds an attachment to a document. The attachment's content, In.Content, comes from
// Uploads.
type PutAttachment struct {
	In bundle.PutAttachment
	// DocumentPut, if not nil, is an earlier Put in the same Batch whose document ID the server
	// generates. Run takes In.DocumentID from its result.
	DocumentPut *Put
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

// SizeBytes implements Command. It counts only the part of the content that was not written in
// advance.
func (c *PutAttachment) SizeBytes() int { return len(c.In.Content.Rest) }

// Traits implements Command.
func (c *PutAttachment) Traits() Traits { return Ordinary }

// DeleteAttachment removes an attachment. Expected is a precondition on the attachment, not on its
// document. The command succeeds for a missing attachment, unless Expected requires one.
type DeleteAttachment struct {
	DocumentID, Name string
	Expected         docstore.Expected
	DocumentVector   string // result: the document's new change vector; empty if there was nothing to delete
}

// Run implements Command.
func (c *DeleteAttachment) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.DocumentVector, err = store.DeleteAttachment(tx, c.DocumentID, c.Name, c.Expected)
	return err
}

// SizeBytes implements Command.
func (c *DeleteAttachment) SizeBytes() int { return len(c.DocumentID) }

// Traits implements Command.
func (c *DeleteAttachment) Traits() Traits { return FreesSpace }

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

// Traits implements Command.
func (c *CopyAttachment) Traits() Traits { return Ordinary }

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

// Traits implements Command.
func (c *MoveAttachment) Traits() Traits { return Ordinary }
