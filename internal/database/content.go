package database

import (
	"io"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/storage"
)

// Content reads a stored content, however slowly, without a snapshot that would hold back memory and journals meanwhile: each chunk is copied from the newest state.
// The content stays until Close, even when the last attachment of it is deleted. It is for one goroutine.
type Content struct {
	db    *DB
	view  func(func(tx *storage.ReadTx) error) error // of the state that chunks are copied from
	blob  blob.Blob
	off   int64
	chunk []byte // a copy of the one at place
	place int64  // -1: none
	err   error
}

// OpenContent returns a reader of a content, which must be closed. *blob.MissingError when there is no such content (any more).
func (db *DB) OpenContent(h blob.Hash) (*Content, error) {
	// Staged uploads come first: one that is attached meanwhile is a stored content before it ends.
	if b, ok := db.cleaner.beginReadUpload(h); ok {
		return &Content{db: db, view: db.View, blob: b, place: -1}, nil
	}
	for {
		b, err := db.lookUpContent(h, db.View)
		if err != nil {
			return nil, err
		}
		db.cleaner.beginRead(b.Number)
		if now, err := db.lookUpContent(h, db.View); err == nil && now.Number == b.Number {
			return &Content{db: db, view: db.View, blob: b, place: -1}, nil
		}
		db.cleaner.endRead(b.Number) // it went just now, and may have come again
	}
}

func (db *DB) lookUpContent(h blob.Hash, view func(func(tx *storage.ReadTx) error) error) (b blob.Blob, err error) {
	err = view(func(tx *storage.ReadTx) error {
		var ok bool
		if b, ok, err = db.store.Blobs().Get(tx, h); err == nil && !ok {
			err = &blob.MissingError{Hash: h}
		}
		return err
	})
	return b, err
}

// Close lets the content go.
func (c *Content) Close() { c.db.cleaner.endRead(c.blob.Number) }

// Err returns the first error of Read but for io.EOF: for callers behind which it is lost.
func (c *Content) Err() error { return c.err }

// Read implements io.Reader.
func (c *Content) Read(p []byte) (int, error) {
	if c.off >= c.blob.Length {
		return 0, io.EOF
	}
	if place := c.off / blob.ChunkBytes; place != c.place {
		if c.err = c.load(place); c.err != nil {
			return 0, c.err
		}
	}
	n := copy(p, c.chunk[c.off%blob.ChunkBytes:])
	c.off += int64(n)
	return n, nil
}

// load copies a chunk.
func (c *Content) load(place int64) error {
	return c.view(func(tx *storage.ReadTx) error {
		chunk, err := c.db.store.Blobs().Chunk(tx, c.blob, place)
		if err == nil {
			c.chunk, c.place = append(c.chunk[:0], chunk...), place
		}
		return err
	})
}

// Seek implements io.Seeker. A place behind the end is allowed, and reads as the end.
func (c *Content) Seek(offset int64, whence int) (_ int64, err error) {
	c.off, err = c.blob.SeekFrom(c.off, offset, whence)
	return c.off, err
}
