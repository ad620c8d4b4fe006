package database

import (
	"io"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/storage"
)

// ContentReader reads an attachment's content at any speed. It holds no snapshot between reads,
// which would retain memory and journals; instead it copies each chunk from the newest state. The
// content is kept until Close, even if its last attachment is deleted. A ContentReader is not safe
// for concurrent use.
type ContentReader struct {
	db *DB
	// opens the snapshot that chunks are copied from: DB.View, or the View of a LongRead
	view       func(func(tx *storage.ReadTx) error) error
	blob       blob.Blob
	off        int64
	chunk      []byte // a copy of the chunk at chunkIndex
	chunkIndex int64  // -1 if no chunk is loaded
	err        error
}

// OpenContent returns a reader for the blob with hash h. The caller must close it. OpenContent
// returns a *blob.MissingError if the content does not exist.
func (db *DB) OpenContent(h blob.Hash) (*ContentReader, error) {
	// Check the staged uploads (see Uploads.Stage) before the stored blobs. An upload that is
	// attached in the meantime becomes a stored blob before it stops being staged, so one of the
	// two checks finds it.
	if b, ok := db.cleaner.beginReadStaged(h); ok {
		return &ContentReader{db: db, view: db.View, blob: b, chunkIndex: -1}, nil
	}
	for {
		b, err := db.lookUpContent(h, db.View)
		if err != nil {
			return nil, err
		}
		db.cleaner.beginRead(b.Number)
		if current, err := db.lookUpContent(h, db.View); err == nil && current.Number == b.Number {
			return &ContentReader{db: db, view: db.View, blob: b, chunkIndex: -1}, nil
		}
		// The content was removed between the first lookup and beginRead. It may have been stored
		// again under another number, so start over.
		db.cleaner.endRead(b.Number)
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

// Close releases the content.
func (c *ContentReader) Close() { c.db.cleaner.endRead(c.blob.Number) }

// Err returns the error of the last chunk that Read loaded, if any. It is for callers that pass c
// to code that discards read errors.
func (c *ContentReader) Err() error { return c.err }

// Read reads from the current chunk, loading it first if necessary.
func (c *ContentReader) Read(p []byte) (int, error) {
	if c.off >= c.blob.Length {
		return 0, io.EOF
	}
	if index := c.off / blob.ChunkBytes; index != c.chunkIndex {
		if c.err = c.load(index); c.err != nil {
			return 0, c.err
		}
	}
	n := copy(p, c.chunk[c.off%blob.ChunkBytes:])
	c.off += int64(n)
	return n, nil
}

// load copies the chunk with the given index.
func (c *ContentReader) load(index int64) error {
	return c.view(func(tx *storage.ReadTx) error {
		chunk, err := c.db.store.Blobs().Chunk(tx, c.blob, index)
		if err == nil {
			c.chunk, c.chunkIndex = append(c.chunk[:0], chunk...), index
		}
		return err
	})
}

// Seek sets the offset of the next read. Seeking past the end is allowed; Read then returns io.EOF.
func (c *ContentReader) Seek(offset int64, whence int) (_ int64, err error) {
	c.off, err = c.blob.SeekFrom(c.off, offset, whence)
	return c.off, err
}
