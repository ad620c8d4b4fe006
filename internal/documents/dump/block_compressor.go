package dump

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// blockCompressor compresses blocks of text in parallel, because compression takes three times as
// long as reading the database. For gzip, the blocks form a single deflate stream, since some
// importers cannot read multi-member files. For zstd, each block is a frame.
//
// Each goroutine compresses one block and exits, so an abandoned file leaks nothing. Only the
// caller's goroutine writes to the file.
type blockCompressor struct {
	out io.Writer
	// gzip selects the format: gzip if true, zstd otherwise.
	gzip bool
	// pendingMax limits the blocks that are compressed while the next one is filled.
	pendingMax int
	// started is true once the first block has been submitted for compression.
	started bool
	// filling is the block that receives the next text. It is nil if no block is partly filled.
	filling *block
	pending []*block // submitted but not yet written, oldest first
	// spare holds written blocks, for reuse.
	spare  []*block
	crc    uint32 // CRC-32 of the text, for the gzip trailer
	length uint32 // length of the text, modulo 2^32, for the gzip trailer
}

// block is a piece of text together with its compressor and output buffer.
type block struct {
	text       []byte
	compressed bytes.Buffer
	done       chan struct{}
	flate      *flate.Writer
	zstd       *zstd.Encoder
}

func (c *blockCompressor) Write(p []byte) (n int, err error) {
	if c.gzip {
		c.crc, c.length = crc32.Update(c.crc, crc32.IEEETable, p), c.length+uint32(len(p))
	}
	for n < len(p) && err == nil {
		blk := c.fillingBlock()
		size := min(len(p)-n, blockBytes-len(blk.text))
		if blk.text, n = append(blk.text, p[n:n+size]...), n+size; len(blk.text) == blockBytes {
			c.submit(false)
			err = c.drainTo(c.pendingMax)
		}
	}
	return n, err
}

// Flush compresses the partial block, and writes all pending blocks.
func (c *blockCompressor) Flush() error {
	if c.filling != nil {
		c.submit(false)
	}
	return c.drainTo(0)
}

// Close writes the remaining blocks, and for gzip the trailer. A deflate stream always needs a
// final block, even an empty one. zstd needs an empty frame only if the file has no other.
func (c *blockCompressor) Close() error {
	if c.gzip || c.filling != nil || !c.started {
		c.submit(true)
	}
	if err := c.drainTo(0); err != nil || !c.gzip {
		return err
	}
	_, err := c.out.Write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, c.crc), c.length))
	return err
}

// fillingBlock returns c.filling, after setting it to a spare or a new block if it is nil.
func (c *blockCompressor) fillingBlock() *block {
	if last := len(c.spare) - 1; c.filling == nil && last >= 0 {
		c.filling, c.spare = c.spare[last], c.spare[:last]
	} else if c.filling == nil {
		c.filling = &block{}
	}
	return c.filling
}

// gzipHeader specifies deflate, no modification time, the fastest level and an unknown operating
// system (RFC 1952, section 2.3).
var gzipHeader = []byte{0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 4, 0xFF}

// submit begins compressing the block that is being filled, in a new goroutine. last marks the
// final block of the stream.
func (c *blockCompressor) submit(last bool) {
	blk := c.fillingBlock()
	if blk.compressed.Reset(); c.gzip && !c.started {
		blk.compressed.Write(gzipHeader)
	}
	blk.done, c.started, c.filling, c.pending = make(chan struct{}), true, nil, append(c.pending, blk)
	go func(gzip bool) {
		defer close(blk.done)
		err := blk.compress(gzip, last)
		invariant.Assert(err == nil, "compressing into memory: %v", err)
	}(c.gzip)
}

// drainTo waits for the oldest pending blocks and writes them, until at most pendingMax are left.
func (c *blockCompressor) drainTo(pendingMax int) error {
	for len(c.pending) > pendingMax {
		blk := c.pending[0]
		<-blk.done
		blk.text, c.pending, c.spare = blk.text[:0], c.pending[1:], append(c.spare, blk)
		if _, err := c.out.Write(blk.compressed.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

func (b *block) compress(gzip, last bool) (err error) {
	if !gzip {
		if b.zstd == nil {
			b.zstd, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true),
				zstd.WithEncoderLevel(zstd.SpeedFastest),
				zstd.WithWindowSize(blockBytes), zstd.WithZeroFrames(true))
		}
		if err == nil {
			b.compressed.Write(b.zstd.EncodeAll(b.text, b.compressed.AvailableBuffer()))
		}
		return err
	}
	if b.flate == nil {
		if b.flate, err = flate.NewWriter(nil, flate.BestSpeed); err != nil {
			return err
		}
	}
	b.flate.Reset(&b.compressed)
	if _, err := b.flate.Write(b.text); err != nil {
		return err
	}
	if last {
		return b.flate.Close()
	}
	return b.flate.Flush() // ends on a byte boundary, so that the next block can follow
}
