package database

import (
	"bytes"
	"context"
	"crypto/sha256"
	"hash"
	"io"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// Uploads manages the attachment contents that one request uploads. A long content is written in
// advance, in separate transactions before the command that attaches it, so it may be larger than
// memory. Nothing is visible until that command has run. Afterwards the cleaner removes any content
// that no command has attached.
//
// An Uploads is not safe for concurrent use.
type Uploads struct {
	db        *DB
	heldBytes int           // the size of the content tails that are buffered until their command runs
	numbers   []blob.Number // the streams written in advance
}

// NewUploads returns an empty Uploads. The caller must close it after the command that attaches the
// contents has completed.
func (db *DB) NewUploads() *Uploads { return &Uploads{db: db} }

// Close releases the data that was written in advance and that no command has attached.
func (u *Uploads) Close() {
	if len(u.numbers) > 0 {
		u.db.cleaner.endUploads(u)
		u.numbers = nil
	}
}

// Upload receives one content through Write calls, for callers that cannot block in Uploads.Read.
type Upload struct {
	upload
	piece []byte // up to uploadPartBytes that are not written yet
}

// Begin starts the upload of another content.
func (u *Uploads) Begin() *Upload {
	return &Upload{upload: upload{uploads: u, hash: sha256.New()}}
}

// Write appends p to the content. The errors are the same as for Do.
func (r *Upload) Write(ctx context.Context, p []byte) error {
	r.hash.Write(p)
	r.content.Length += int64(len(p))
	for len(p) > 0 {
		if len(r.piece) == pieceBytes {
			if err := r.writeAhead(ctx, r.piece); err != nil {
				return err
			}
			r.piece = r.piece[:0]
		}
		n := min(len(p), pieceBytes-len(r.piece))
		r.piece, p = append(r.piece, p[:n]...), p[n:]
	}
	return nil
}

// Finish ends the upload and returns the content, part of which may still be in memory.
func (r *Upload) Finish(ctx context.Context) (bundle.Content, error) {
	return r.finish(ctx, r.piece)
}

// Flush writes the buffered parts of the given contents in one transaction, so that many short
// contents cost only one write.
func (u *Uploads) Settle(ctx context.Context, contents []*bundle.Content) error {
	var batch Batch
	for _, c := range contents {
		if c.Number == 0 || len(c.Rest) > 0 {
			batch.Commands = append(batch.Commands, &writeAhead{cleaner: &u.db.cleaner, uploads: u, content: *c, piece: c.Rest})
		}
	}
	if len(batch.Commands) == 0 {
		return nil
	}
	if err := u.db.Do(u.db.untracked(ctx), &batch); err != nil {
		return err
	}
	i := 0
	for _, c := range contents {
		if c.Number == 0 || len(c.Rest) > 0 {
			done, _ := batch.Commands[i].(*writeAhead)
			u.heldBytes -= len(c.Rest)
			*c = done.out
			c.Rest = nil
			i++
		}
	}
	return nil
}

// partPool holds the buffers that uploads are read into.
var pieces = sync.Pool{New: func() any { return new([pieceBytes]byte) }}

// Read reads a content to its end, and stages it. It returns the errors of from unchanged, and the
// errors of Do.
func (u *Uploads) Read(ctx context.Context, from io.Reader) (bundle.Content, error) {
	piece, _ := pieces.Get().(*[pieceBytes]byte)
	defer pieces.Put(piece)
	r := upload{uploads: u, hash: sha256.New()}
	for {
		n, ended, err := fill(piece[:], from)
		if err != nil {
			return bundle.Content{}, err
		}
		r.hash.Write(piece[:n])
		r.content.Length += int64(n)
		if ended {
			content, err := r.finish(ctx, piece[:n])
			if err == nil {
				err = u.Stage(ctx, &content)
			}
			return content, err
		}
		if err := r.writeAhead(ctx, piece[:n]); err != nil {
			return bundle.Content{}, err
		}
	}
}

// fill reads until p is full or from reaches EOF. Unlike io.ReadFull, it distinguishes a normal end
// from a truncated stream.
func fill(p []byte, from io.Reader) (n int, ended bool, err error) {
	for n < len(p) {
		read, err := from.Read(p[n:])
		n += read
		if err == io.EOF { // a wrapped EOF is a failure of something else
			return n, true, nil
		}
		if err != nil {
			return n, false, err
		}
	}
	return n, false, nil
}

// uploadState holds the state of one content that is being uploaded.
type upload struct {
	uploads *Uploads
	hash    hash.Hash
	content bundle.Content
}

func (r *upload) writeAhead(ctx context.Context, piece []byte) error {
	cmd := writeAhead{cleaner: &r.uploads.db.cleaner, uploads: r.uploads, content: r.content, piece: piece}
	db := r.uploads.db
	if err := db.Do(db.untracked(ctx), &cmd); err != nil {
		return err
	}
	r.content = cmd.out
	return nil
}

// finish buffers the tail of the content for the command that attaches it. If other contents have
// used up the buffer limit, it writes the tail instead.
func (r *upload) finish(ctx context.Context, rest []byte) (bundle.Content, error) {
	r.hash.Sum(r.content.Hash[:0])
	if r.uploads.heldBytes+len(rest) > heldBytesMax {
		err := r.writeAhead(ctx, rest)
		return r.content, err
	}
	r.uploads.heldBytes += len(rest)
	r.content.Rest = bytes.Clone(rest)
	return r.content, nil
}

// writeUploadPart is the command that stores one part of an upload.
type writeAhead struct {
	cleaner *cleaner
	uploads *Uploads
	content bundle.Content // the state before this part
	piece   []byte
	out     bundle.Content
}

// Run implements Command.
func (c *writeAhead) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	if c.out, err = store.WriteAhead(tx, c.content, c.piece); err == nil && c.content.Number == 0 {
		c.cleaner.beginUpload(c.uploads, c.out.Number)
	}
	return err
}

// SizeBytes implements Command.
func (c *writeAhead) SizeBytes() int { return len(c.piece) }
