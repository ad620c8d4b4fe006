package xlsx

import (
	"errors"
	"fmt"
	"io"
)

var errTooLarge = fmt.Errorf("the file and its distinct strings exceed %d MiB", MemoryBytesMax>>20)

// blockBuffer is an append-only buffer. Unlike a slice, it grows without copying, so its peak
// memory is its size.
type blockBuffer struct {
	blocks [][]byte
	size   int64
	budget *memoryBudget
}

// memoryBudget is shared by the buffers of one workbook.
type memoryBudget struct {
	remaining int64 // bytes that they may still allocate
	reserve   func(bytes int64) error
}

func (b *blockBuffer) Write(p []byte) (n int, err error) {
	for n < len(p) {
		if b.size%blockBytes == 0 {
			if b.budget.remaining < blockBytes {
				return n, errTooLarge
			}
			if err := b.budget.reserve(blockBytes); err != nil {
				return n, err
			}
			b.budget.remaining -= blockBytes
			b.blocks = append(b.blocks, make([]byte, blockBytes))
		}
		copied := copy(b.blocks[len(b.blocks)-1][b.size%blockBytes:], p[n:])
		n += copied
		b.size += int64(copied)
	}
	return n, nil
}

func (b *blockBuffer) ReadAt(p []byte, off int64) (n int, err error) {
	for n < len(p) {
		if off < 0 || off >= b.size {
			return n, io.EOF
		}
		block := b.blocks[off/blockBytes][off%blockBytes:]
		copied := copy(p[n:], block[:min(int64(len(block)), b.size-off)])
		n += copied
		off += int64(copied)
	}
	return n, nil
}

// directoryLimiter limits the bytes that zip.NewReader reads.
type directoryLimiter struct {
	file      io.ReaderAt
	remaining int64
}

func (l *directoryLimiter) ReadAt(p []byte, off int64) (int, error) {
	l.remaining -= int64(len(p))
	if l.remaining < 0 {
		return 0, errors.New("the archive has too many files")
	}
	return l.file.ReadAt(p, off)
}
