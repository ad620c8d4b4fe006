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

// blocks compresses pieces of a text side by side, as compressing takes three times as long as reading the database. For gzip the pieces make one deflate stream, since not all
// importers read several members; for zstd each is a frame.
//
// A goroutine compresses one block and ends, so nothing stays behind when a file is abandoned. Only the caller's goroutine writes to the file.
type blocks struct {
	to      io.Writer
	gzip    bool
	begun   bool
	filling *block
	running []*block // oldest first
	spare   []*block
	sum     uint32 // CRC-32 of the text
	length  uint32 // of the text, modulo 2^32
}

// block is a piece of text with what compresses it.
type block struct {
	text   []byte
	packed bytes.Buffer
	done   chan struct{}
	flate  *flate.Writer
	zstd   *zstd.Encoder
}

func (b *blocks) Write(p []byte) (n int, err error) {
	if b.gzip {
		b.sum, b.length = crc32.Update(b.sum, crc32.IEEETable, p), b.length+uint32(len(p))
	}
	for n < len(p) && err == nil {
		k := b.current()
		more := min(len(p)-n, blockBytes-len(k.text))
		if k.text, n = append(k.text, p[n:n+more]...), n+more; len(k.text) == blockBytes {
			b.start(false)
			err = b.await(min(runtime.GOMAXPROCS(0), blocksMax))
		}
	}
	return n, err
}

// Flush implements compressor.
func (b *blocks) Flush() error {
	if b.filling != nil {
		b.start(false)
	}
	return b.await(0)
}

func (b *blocks) Close() error {
	if b.gzip || b.filling != nil || !b.begun {
		b.start(true)
	}
	if err := b.await(0); err != nil || !b.gzip {
		return err
	}
	_, err := b.to.Write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, b.sum), b.length))
	return err
}

func (b *blocks) current() *block {
	if last := len(b.spare) - 1; b.filling == nil && last >= 0 {
		b.filling, b.spare = b.spare[last], b.spare[:last]
	} else if b.filling == nil {
		b.filling = &block{}
	}
	return b.filling
}

// gzipHead says deflate, no time, fastest, unknown system: RFC 1952 section 2.3.
var gzipHead = []byte{0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 4, 0xFF}

func (b *blocks) start(last bool) {
	k := b.current()
	if k.packed.Reset(); b.gzip && !b.begun {
		k.packed.Write(gzipHead)
	}
	k.done, b.begun, b.filling, b.running = make(chan struct{}), true, nil, append(b.running, k)
	go func(gzip bool) {
		defer close(k.done)
		err := k.pack(gzip, last)
		invariant.Assert(err == nil, "compressing into memory: %v", err)
	}(b.gzip)
}

// await writes the oldest blocks until so many are left.
func (b *blocks) await(left int) error {
	for len(b.running) > left {
		k := b.running[0]
		<-k.done
		k.text, b.running, b.spare = k.text[:0], b.running[1:], append(b.spare, k)
		if _, err := b.to.Write(k.packed.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

func (k *block) pack(gzip, last bool) (err error) {
	if !gzip {
		if k.zstd == nil {
			k.zstd, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true), zstd.WithEncoderLevel(zstd.SpeedFastest),
				zstd.WithWindowSize(blockBytes), zstd.WithZeroFrames(true))
		}
		if err == nil {
			k.packed.Write(k.zstd.EncodeAll(k.text, k.packed.AvailableBuffer()))
		}
		return err
	}
	if k.flate == nil {
		if k.flate, err = flate.NewWriter(nil, flate.BestSpeed); err != nil {
			return err
		}
	}
	k.flate.Reset(&k.packed)
	if _, err := k.flate.Write(k.text); err != nil {
		return err
	}
	if last {
		return k.flate.Close()
	}
	return k.flate.Flush() // it ends on a byte, where the next block can go on
}
