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

// Uploads are the contents of one request on their way into the database. What is long is written ahead of the command that attaches it, in transactions of its own; so a
// content may be longer than memory. Until that command has run nobody sees anything of it, and afterwards what no command took is cleaned away.
//
// It is for one goroutine.
type Uploads struct {
	db        *DB
	heldBytes int           // of rests that wait in memory for their command
	numbers   []blob.Number // written ahead
}

// NewUploads returns no uploads yet. Whoever asks for them must Close them, when the command that attaches them has its answer.
func (db *DB) NewUploads() *Uploads { return &Uploads{db: db} }

// Close lets go of what was written ahead and no command has taken.
func (u *Uploads) Close() {
	if len(u.numbers) > 0 {
		u.db.cleaner.endUploads(u)
		u.numbers = nil
	}
}

// Upload takes one content piece by piece, for those who cannot wait in Read for it.
type Upload struct {
	upload
	piece []byte // up to pieceBytes that are not written yet
}

// Begin begins another content.
func (u *Uploads) Begin() *Upload {
	return &Upload{upload: upload{uploads: u, hash: sha256.New()}}
}

// Write takes the next bytes. Errors are those of Do.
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

// Finish returns the content, of which some may still be in memory.
func (r *Upload) Finish(ctx context.Context) (bundle.Content, error) {
	return r.finish(ctx, r.piece)
}

// Settle writes what is still held in memory of these contents, in one transaction: so many short ones cost one write.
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

// pieces are what an upload is read into.
var pieces = sync.Pool{New: func() any { return new([pieceBytes]byte) }}

// Read reads a content to its end, and stages it. Errors are those of from as they are, and those of Do.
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

// fill reads until p is full, or from has ended. Unlike io.ReadFull it tells that from a stream that was cut off.
func fill(p []byte, from io.Reader) (n int, ended bool, err error) {
	for n < len(p) {
		read, err := from.Read(p[n:])
		n += read
		if err == io.EOF { // a wrapped one is a failure of something else
			return n, true, nil
		}
		if err != nil {
			return n, false, err
		}
	}
	return n, false, nil
}

// upload is one content on its way.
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

// finish keeps the rest in memory for the command that attaches the content, unless others have taken the room.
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

// writeAhead is the command that stores a piece of an upload.
type writeAhead struct {
	cleaner *cleaner
	uploads *Uploads
	content bundle.Content // as it was before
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
