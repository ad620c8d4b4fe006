package web

import (
	"bufio"
	"cmp"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"
)

// A zstdFrameReader passes on a zstd stream (RFC 8878), and calls reserve with the window of each
// frame before the decoder sees that frame. It leaves invalid data for the decoder to report.
type zstdFrameReader struct {
	source  *bufio.Reader
	reserve func(windowBytes int64) error

	remainingBytes int64 // before the next header of a frame or a block
	isInFrame      bool
	checksumBytes  int64 // at the end of the current frame
}

func (z *zstdFrameReader) Read(p []byte) (n int, err error) {
	switch {
	case z.remainingBytes > 0:
	case z.isInFrame:
		err = z.peekBlock()
	default:
		err = z.peekFrame()
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	z.remainingBytes = max(z.remainingBytes, 1)
	n, err = z.source.Read(p[:min(int64(len(p)), z.remainingBytes)])
	z.remainingBytes -= int64(n)
	return n, err
}

// peekFrame waits for no more bytes than the header has, because the client may pause after them.
func (z *zstdFrameReader) peekFrame() error {
	const headerBytesMax = 18
	var header zstd.Header
	for n := 1; n <= headerBytesMax; n++ {
		head, err := z.source.Peek(n)
		if err != nil {
			return err
		}
		if header.Decode(head) != nil {
			continue
		}
		z.remainingBytes = int64(header.HeaderSize) + int64(header.SkippableSize)
		z.isInFrame = !header.Skippable
		z.checksumBytes = 0
		if header.HasCheckSum {
			z.checksumBytes = 4
		}
		return z.reserve(int64(min(cmp.Or(header.WindowSize, header.FrameContentSize), zstdWindowMax)))
	}
	return z.reserve(zstdWindowMax)
}

func (z *zstdFrameReader) peekBlock() error {
	const headerBytes, runLengthType = 3, 1
	head, err := z.source.Peek(headerBytes)
	if err != nil {
		return err
	}
	header := int64(head[0]) | int64(head[1])<<8 | int64(head[2])<<16
	z.remainingBytes = headerBytes + header>>3
	if header>>1&3 == runLengthType {
		z.remainingBytes = headerBytes + 1
	}
	if isLast := header&1 == 1; isLast {
		z.isInFrame = false
		z.remainingBytes += z.checksumBytes
	}
	return nil
}
