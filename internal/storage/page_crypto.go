package storage

import (
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/doublewrite"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// pageCrypto encrypts pages as they are flushed. Until they are durable in the data file, it keeps
// images (full copies) of them in separate files. It is owned by the holder of Env.flushMu.
type pageCrypto struct {
	keyCache *keyCache
	nonces   *crypt.Nonces
	images   *doublewrite.Store

	// State of the current flush. Its pages share one nonce, which is safe with per-page keys.
	keys          *crypt.Keys
	nonce         [crypt.NonceBytes]byte
	lastFlushedTx TxID                // the last transaction written by the previous flush
	pendingImages []doublewrite.Image // batched pages for which the log may contain only differences
}

// begin acquires the keys for flushing up to transaction upTo. After it succeeds, the caller must
// call end.
func (c *pageCrypto) begin(flushed, synced, upTo TxID) (err error) {
	if c.nonce, err = c.nonces.Next(); err != nil {
		return err
	}
	c.keys = c.keyCache.acquire()
	c.lastFlushedTx = flushed
	c.images.Begin(uint64(synced), uint64(upTo))
	return nil
}

func (c *pageCrypto) end() {
	if c.keys != nil {
		c.keys = nil
		c.keyCache.release()
	}
}

// seal encrypts sealed[offset:], a copy of b, and adds the page to pendingImages: a torn encrypted
// page is unreadable, so recovery would have no base to apply the logged differences to. A page
// that was created after the last flush needs no image, because the log contains all of it.
func (c *pageCrypto) seal(sealed []byte, offset int, b *buffer) {
	c.keys.SealPage(sealed[offset:], c.nonce)
	if b.createdTx <= c.lastFlushedTx {
		c.pendingImages = append(c.pendingImages, doublewrite.Image{No: b.no, Pages: b.pages(), Off: int64(offset)})
	}
}

// writeImages makes the images of the batched pages durable.
func (c *pageCrypto) writeImages(sealed []byte) error {
	if len(c.pendingImages) == 0 || mutation.Is(mutation.SkipPageImages) {
		return nil
	}
	return c.images.Write(c.pendingImages, sealed)
}

// resetBatch discards the list of batched pages.
func (c *pageCrypto) resetBatch() { c.pendingImages = c.pendingImages[:0] }

// open decrypts p, which was read from page no of the data file. If a power cut has torn the page,
// open uses its image instead. If neither is valid, it zeroes p: either a later record creates the
// page, or recovery detects the mismatch.
func (c *pageCrypto) open(p []byte, no page.No) error {
	keys := c.keyCache.acquire()
	defer c.keyCache.release()
	if page.RunLen(p)*pageBytes == len(p) && keys.OpenPage(p, p, no) == nil {
		return nil
	}
	clear(p)
	found, err := c.images.Read(p, no)
	if err != nil || !found {
		return err
	}
	if page.RunLen(p)*pageBytes != len(p) || keys.OpenPage(p, p, no) != nil {
		clear(p)
	}
	return nil
}
