package objstore

import (
	"context"
	"crypto/md5"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
)

// Part is a byte range of a Content.
type Part struct {
	Index   int // zero-based
	content Content
	offset  int64
	Size    int64
}

// Parts splits c into parts of partBytes, or into larger ones if there would be more than partsMax.
// It returns at least one part.
func (c Content) Parts(partBytes int64) []Part {
	size := max(partBytes, (c.Size+partsMax-1)/partsMax)
	var parts []Part
	for from := int64(0); from == 0 || from < c.Size; from += size {
		parts = append(parts, Part{Index: len(parts), content: c, offset: from, Size: min(size, c.Size-from)})
	}
	return parts
}

// Reader reads the part from its start.
func (p Part) Reader() *io.SectionReader {
	return io.NewSectionReader(p.content.ReaderAt, p.offset, p.Size)
}

// MD5 returns the part's MD5 checksum, with which S3 and Azure detect corruption in transit. S3
// also requires this checksum for uploads that use Object Lock. Reading the part for the checksum
// does not count against rate limits.
func (p Part) MD5() ([]byte, error) {
	p.content = p.content.Unthrottled()
	hash := md5.New()
	if _, err := io.CopyN(hash, p.Reader(), p.Size); err != nil {
		return nil, ContentError(err)
	}
	return hash.Sum(nil), nil
}

// ContentError returns the error to report when reading the content of an upload failed with err.
// It is an *UnavailableError, so Retry does not repeat the upload. It keeps only the text of err,
// so that an io.EOF from the content is not mistaken for a lost connection.
func ContentError(err error) error {
	return &UnavailableError{Location: "the file to upload", Err: fmt.Errorf("%v", err)} //nolint:errorlint // the result must not match io.EOF
}

// SendParts calls send with each part and its MD5 checksum, for up to concurrentParts parts at a
// time. It retries a failed part with Backoff.Extended. When a part fails and is not retried any
// more, SendParts cancels the other parts and returns that part's error.
func (sess *Session) SendParts(ctx context.Context, parts []Part, send func(ctx context.Context, p Part, md5 []byte) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var wg sync.WaitGroup
	for range concurrentParts {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(parts)) && ctx.Err() == nil; i = next.Add(1) - 1 {
				sum, err := parts[i].MD5()
				if err == nil {
					err = sess.Backoff.Extended().Do(ctx, sess.Destination.Location(), func() error { return send(ctx, parts[i], sum) })
				}
				if err != nil {
					cancel(err)
				}
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}
