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

// Uploads manages the attachment contents that one request uploads. A large upload is written in
// advance, in parts of uploadPartBytes, each in its own transaction before the command that
// attaches it. So it may be larger than memory. The last part, its tail, normally stays in memory
// (bundle.Content.Rest), and is written by that command.
//
// Nothing is visible until that command has run. After Close, the cleaner removes any content that
// no command has attached.
//
// An Uploads is not safe for concurrent use.
type Uploads struct {
	db            *DB
	bufferedBytes int           // the size of the content tails that are buffered until their command runs
	numbers       []blob.Number // the streams of chunks (see package blob) that were written in advance
	held          []blob.Number // those that are in db.held
}

// NewUploads returns an empty Uploads. The caller must close it after the command that attaches the
// contents has completed.
func (db *DB) NewUploads() *Uploads { return &Uploads{db: db} }

// Close releases the data written in advance, unless a command has attached it.
func (u *Uploads) Close() {
	u.releaseUnused()
	if len(u.numbers) > 0 {
		u.db.cleaner.endUploads(u)
		u.numbers = nil
	}
}

// Upload receives one attachment's content through Write calls. It is for callers that get the
// content piece by piece, and have no io.Reader to pass to Uploads.Read. Unlike Read, it does not
// copy the content to the other replicas (see Uploads.Stage).
type Upload struct {
	uploadState
	part []byte // up to uploadPartBytes that are not written yet
}

// Begin starts another upload.
func (u *Uploads) Begin() *Upload {
	return &Upload{uploads: u, hash: sha256.New()}
}

// Write appends p to the content. The errors are the same as for Do.
func (u *Upload) Write(ctx context.Context, p []byte) error {
	u.hash.Write(p)
	u.content.Length += int64(len(p))
	for len(p) > 0 {
		if len(u.part) == uploadPartBytes {
			if err := u.writePart(ctx, u.part); err != nil {
				return err
			}
			u.part = u.part[:0]
		}
		n := min(len(p), uploadPartBytes-len(u.part))
		u.part, p = append(u.part, p[:n]...), p[n:]
	}
	return nil
}

// Finish ends the upload and returns the content, part of which may still be in memory.
func (u *Upload) Finish(ctx context.Context) (bundle.Content, error) {
	return u.finish(ctx, u.part)
}

// Flush writes the buffered tails of the given contents in one transaction, so that many small
// uploads cost only one write. It updates the contents in place. Afterwards each has a Number in
// the blob store, even if it is empty.
func (u *Uploads) Flush(ctx context.Context, contents []*bundle.Content) error {
	var batch Batch
	for _, c := range contents {
		if c.Number == 0 || len(c.Rest) > 0 {
			batch.Commands = append(batch.Commands, &writeUploadPart{cleaner: &u.db.cleaner, uploads: u, content: *c, part: c.Rest})
		}
	}
	if len(batch.Commands) == 0 {
		return nil
	}
	if err := u.db.Do(u.db.withoutTracker(ctx), &batch); err != nil {
		return err
	}
	i := 0
	for _, c := range contents {
		if c.Number == 0 || len(c.Rest) > 0 {
			written, _ := batch.Commands[i].(*writeUploadPart)
			u.bufferedBytes -= len(c.Rest)
			*c = written.out
			c.Rest = nil
			i++
		}
	}
	return nil
}

// partPool holds the buffers that uploads are read into.
var partPool = sync.Pool{New: func() any { return new([uploadPartBytes]byte) }}

// Read uploads the reader's data up to EOF, and stages it (see Stage). It returns the reader's
// errors unchanged, and the errors of Do.
func (u *Uploads) Read(ctx context.Context, from io.Reader) (bundle.Content, error) {
	part, _ := partPool.Get().(*[uploadPartBytes]byte)
	defer partPool.Put(part)
	state := uploadState{uploads: u, hash: sha256.New()}
	for {
		n, eof, err := fill(part[:], from)
		if err != nil {
			return bundle.Content{}, err
		}
		state.hash.Write(part[:n])
		state.content.Length += int64(n)
		if eof {
			content, err := state.finish(ctx, part[:n])
			if err == nil {
				err = u.Stage(ctx, &content)
			}
			return content, err
		}
		if err := state.writePart(ctx, part[:n]); err != nil {
			return bundle.Content{}, err
		}
	}
}

// fill reads until p is full or the reader returns io.EOF. Unlike io.ReadFull, it distinguishes a
// normal end from truncated input, which the reader reports as io.ErrUnexpectedEOF.
func fill(p []byte, from io.Reader) (n int, eof bool, err error) {
	for n < len(p) {
		read, err := from.Read(p[n:])
		n += read
		if err == io.EOF { // a wrapped io.EOF reports a failure, not the end of the input
			return n, true, nil
		}
		if err != nil {
			return n, false, err
		}
	}
	return n, false, nil
}

// uploadState holds the state of one upload in progress.
type uploadState struct {
	uploads *Uploads
	hash    hash.Hash
	content bundle.Content
}

func (s *uploadState) writePart(ctx context.Context, part []byte) error {
	cmd := writeUploadPart{cleaner: &s.uploads.db.cleaner, uploads: s.uploads, content: s.content, part: part}
	db := s.uploads.db
	if err := db.Do(db.withoutTracker(ctx), &cmd); err != nil {
		return err
	}
	s.content = cmd.out
	return nil
}

// finish buffers the tail of the content for the command that attaches it. If other contents have
// used up the buffer limit, it writes the tail instead.
func (s *uploadState) finish(ctx context.Context, tail []byte) (bundle.Content, error) {
	s.hash.Sum(s.content.Hash[:0])
	if s.uploads.bufferedBytes+len(tail) > uploadBufferBytesMax {
		err := s.writePart(ctx, tail)
		return s.content, err
	}
	s.uploads.bufferedBytes += len(tail)
	s.content.Rest = bytes.Clone(tail)
	return s.content, nil
}

// writeUploadPart is the command that stores one part of an upload.
type writeUploadPart struct {
	cleaner *cleaner
	uploads *Uploads
	content bundle.Content // the content before this part; its Number is 0 for the first part
	part    []byte
	// out is the result: the content after this part.
	out bundle.Content
}

// Run implements Command.
func (p *writeUploadPart) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	if p.out, err = store.WriteChunks(tx, p.content, p.part); err == nil && p.content.Number == 0 {
		p.cleaner.beginUpload(p.uploads, p.out.Number)
	}
	return err
}

// SizeBytes implements Command.
func (p *writeUploadPart) SizeBytes() int { return len(p.part) }

// Traits implements Command.
func (p *writeUploadPart) Traits() Traits { return Local | Housekeeping }
