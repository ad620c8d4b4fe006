package verify

import (
	"bytes"
	"context"
	"crypto/sha256"

	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// appendAttachmentList appends the attachment list of a document, revision or conflicting version,
// if it has one.
func appendAttachmentList(lists [][]byte, c *bundle.Change) [][]byte {
	if c.Kind != bundle.Documents && c.Kind != bundle.Revisions && c.Kind != bundle.Conflicts {
		return lists
	}
	if _, e, _ := docrow.DecodeFlags(c.Row.Field(docrow.FieldFlags)); len(e.Attachments) > 0 {
		return append(lists, bytes.Clone(e.Attachments))
	}
	return lists
}

// verifyAttachments reads the contents of the attachments in lists from the restored copy, and
// checks them against the SHA-256 hashes in the lists. It skips contents that it has verified
// before. The caller compares the lists themselves with the running database, as part of their
// documents.
func (d *drill) verifyAttachments(ctx context.Context, lists [][]byte) error {
	for _, text := range lists {
		list, err := attachment.ParseList(text)
		if err != nil {
			return mismatchf("a list of attachments cannot be read")
		}
		for _, a := range list {
			if d.verifiedHashes[a.Hash] {
				continue
			}
			if err := d.restoredDB.View(func(tx *storage.ReadTx) error { return d.verifyContent(ctx, tx, a.Hash) }); err != nil {
				return err
			}
			if len(d.verifiedHashes) == verifiedHashesMax {
				clear(d.verifiedHashes)
			}
			d.verifiedHashes[a.Hash] = true
		}
	}
	return ctx.Err()
}

// verifyContent checks that the restored copy, which tx reads, contains the attachment content with
// the given hash, and that the stored bytes match the hash.
func (d *drill) verifyContent(ctx context.Context, tx *storage.ReadTx, hash blob.Hash) error {
	blobs := d.restoredDB.Store().Blobs()
	b, ok, err := blobs.Get(tx, hash)
	if err != nil {
		return err
	}
	// A revision from another replica can refer to content that never arrived, so missing content
	// is a mismatch only if the running database has it.
	if !ok {
		return d.DB.View(func(tx *storage.ReadTx) error {
			if exists, err := d.DB.Store().HasContent(tx, hash); err != nil || !exists {
				return err
			}
			return mismatchf("it lacks the content of an attachment")
		})
	}
	h := sha256.New()
	for chunkNo := range int64(b.Chunks()) {
		chunk, err := blobs.Chunk(tx, b, chunkNo)
		if err != nil {
			return err
		}
		h.Write(chunk)
		tx.ReleasePages()
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	if blob.Hash(h.Sum(nil)) != hash {
		return mismatchf("the content of an attachment of %d bytes does not match its hash", b.Length)
	}
	d.Compared.Attachments++
	return nil
}
