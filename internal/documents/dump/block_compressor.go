package dump

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"runtime"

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
	out     io.Writer
	gzip    bool
	started bool
	filling *block
	running []*block // oldest first
	spare   []*block
	sum     uint32 // CRC-32 of the text
	length  uint32 // length of the text, modulo 2^32
}

// block is a piece of text together with its compressor and output buffer.
type block struct {
	text       []byte
	compressed bytes.Buffer
	done       chan struct{}
	flate      *flate.Writer
	zstd       *zstd.Encoder
}

func (b *blockCompressor) Write(p []byte) (n int, err error) {
	if b.gzip {
		b.sum, b.length = crc32.Update(b.sum, crc32.IEEETable, p), b.length+uint32(len(p))
	}
	for n < len(p) && err == nil {
		k := b.current()
		size := min(len(p)-n, blockBytes-len(k.text))
		if k.text, n = append(k.text, p[n:n+size]...), n+size; len(k.text) == blockBytes {
			b.start(false)
			err = b.writeUntil(min(runtime.GOMAXPROCS(0), blocksMax))
		}
	}
	return n, err
}

// Flush compresses the partial block, and writes all pending blocks.
func (b *blockCompressor) Flush() error {
	if b.filling != nil {
		b.start(false)
	}
	return b.writeUntil(0)
}

func (b *blockCompressor) Close() error {
	if b.gzip || b.filling != nil || !b.started {
		b.start(true)
	}
	if err := b.writeUntil(0); err != nil || !b.gzip {
		return err
	}
	_, err := b.out.Write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, b.sum), b.length))
	return err
}

func (b *blockCompressor) current() *block {
	if last := len(b.spare) - 1; b.filling == nil && last >= 0 {
		b.filling, b.spare = b.spare[last], b.spare[:last]
	} else if b.filling == nil {
		b.filling = &block{}
	}
	return b.filling
}

// gzipHeader specifies deflate, no modification time, the fastest level and an unknown operating
// system (RFC 1952, section 2.3).
var gzipHeader = []byte{0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 4, 0xFF}

// start begins compressing the current block in a new goroutine. last marks the final block of the
// stream.
func (b *blockCompressor) start(last bool) {
	k := b.current()
	if k.compressed.Reset(); b.gzip && !b.started {
		k.compressed.Write(gzipHeader)
	}
	k.done, b.started, b.filling, b.running = make(chan struct{}), true, nil, append(b.running, k)
	go func(gzip bool) {
		defer close(k.done)
		err := k.compress(gzip, last)
		invariant.Assert(err == nil, "compressing into memory: %v", err)
	}(b.gzip)
}

// writeUntil waits for the oldest blocks and writes them, until at most remaining blocks are
// pending.
func (b *blockCompressor) writeUntil(remaining int) error {
	for len(b.running) > remaining {
		k := b.running[0]
		<-k.done
		k.text, b.running, b.spare = k.text[:0], b.running[1:], append(b.spare, k)
		if _, err := b.out.Write(k.compressed.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

func (k *block) compress(gzip, last bool) (err error) {
	if !gzip {
		if k.zstd == nil {
			k.zstd, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true),
				zstd.WithEncoderLevel(zstd.SpeedFastest),
				zstd.WithWindowSize(blockBytes), zstd.WithZeroFrames(true))
		}
		if err == nil {
			k.compressed.Write(k.zstd.EncodeAll(k.text, k.compressed.AvailableBuffer()))
		}
		return err
	}
	if k.flate == nil {
		if k.flate, err = flate.NewWriter(nil, flate.BestSpeed); err != nil {
			return err
		}
	}
	k.flate.Reset(&k.compressed)
	if _, err := k.flate.Write(k.text); err != nil {
		return err
	}
	if last {
		return k.flate.Close()
	}
	return k.flate.Flush() // ends on a byte boundary, so that the next block can follow
}
