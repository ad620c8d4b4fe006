package spool

import (
	"context"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
)

// A Buffer is an append-only sequence of bytes. The zero value is empty. All contexts that are passed
// to it must have the same account. The caller must close it.
type Buffer struct {
	file      *spill.File
	fileBytes int64
	hasFailed bool   // the file cannot grow, as on a full disk
	tail      []byte // follows the bytes of the file
	memory    memory.Reservation
}

// Len returns the number of bytes in b.
func (b *Buffer) Len() int64 { return b.fileBytes + int64(len(b.tail)) }

// Append appends p. It returns the errors of memory.Account.Grow.
func (b *Buffer) Append(ctx context.Context, p []byte) error {
	if len(b.tail)+len(p) > cap(b.tail) && b.Len()+int64(len(p)) > memoryBytesMin {
		b.flush(ctx)
		if len(p) > chunkBytes && b.write(ctx, p) {
			return nil
		}
	}
	if size := len(b.tail) + len(p); size > cap(b.tail) {
		if b.tail == nil {
			b.memory = memory.FromContext(ctx).NewReservation()
		}
		size = max(size, 2*len(b.tail), int(min(b.fileBytes, chunkBytes)))
		if err := reserve(ctx, &b.memory, int64(size)); err != nil {
			return err
		}
		b.tail = append(make([]byte, 0, size), b.tail...)
	}
	b.tail = append(b.tail, p...)
	return nil
}

// ReleaseMemory moves the bytes to the file, unless they are too few to count against the account.
func (b *Buffer) ReleaseMemory(ctx context.Context) {
	if cap(b.tail) > 2*chunkBytes {
		b.flush(ctx)
	}
}

func (b *Buffer) flush(ctx context.Context) {
	if !b.write(ctx, b.tail) {
		return
	}
	b.tail = b.tail[:0]
	if cap(b.tail) != chunkBytes {
		b.tail = nil
		b.memory.Release()
	}
}

// write reports whether it has appended p to the file.
func (b *Buffer) write(ctx context.Context, p []byte) bool {
	if b.hasFailed {
		return false
	}
	var err error
	if b.file == nil {
		b.file, err = memory.FromContext(ctx).CreateSpillFile()
	}
	if err == nil {
		_, err = b.file.Write(p)
	}
	if err != nil {
		b.hasFailed = true
		return false
	}
	b.fileBytes += int64(len(p))
	return true
}

// ReadAt follows the rules of io.ReaderAt.
func (b *Buffer) ReadAt(p []byte, offset int64) (n int, err error) {
	if offset < b.fileBytes {
		part := p[:min(int64(len(p)), b.fileBytes-offset)]
		if n, err = b.file.ReadAt(part, offset); n < len(part) {
			return n, fmt.Errorf("read a temporary file: %w", err)
		}
	}
	start := min(max(offset-b.fileBytes, 0), int64(len(b.tail)))
	if n += copy(p[n:], b.tail[start:]); n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// Close releases the memory and the file, and leaves b empty.
func (b *Buffer) Close() {
	_ = b.file.Close() // The next start of the node removes a file that is left.
	b.memory.Release()
	*b = Buffer{}
}

// reserve grows r to at least size bytes. It does not wait for the little memory that spilling needs,
// because the caller may be spilling in order to release memory.
func reserve(ctx context.Context, r *memory.Reservation, size int64) error {
	missing := max(size-r.Bytes(), 0)
	if size > workingBytesMax {
		return r.Grow(ctx, missing)
	}
	r.ForceGrow(missing)
	return nil
}
