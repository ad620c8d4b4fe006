package client

import (
	"bytes"
	"errors"
	"io"
	"mime/multipart"
	"net/textproto"
	"slices"
	"sync"
)

// An upload is a request body that is streamed from the caller's readers, so it may be larger than
// memory.
type upload struct {
	contentType string
	// returns the body from its start; fails if it was consumed and cannot be rewound
	open       func() (io.Reader, error)
	abort      func() // unblocks a pending read; nil if reads return on their own
	rewindable bool   // open may be called more than once
}

// A borrowedReader lends the caller's reader to the HTTP transport for one attempt. The transport
// may keep reading the request body after the response has arrived; release prevents that.
type borrowedReader struct {
	abort func()
	mu    sync.Mutex // guards in, and is held during reads
	in    io.Reader  // nil after release
	err   error      // error from reading in, other than io.EOF
}

var errReaderReleased = errors.New("the request is over")

func (b *borrowedReader) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.in == nil {
		return 0, errReaderReleased
	}
	n, err := b.in.Read(p)
	if err != nil && err != io.EOF { // a wrapped io.EOF counts as a failure
		b.err = err
	}
	return n, err
}

// Close does nothing. The underlying reader belongs to the caller and stays open.
func (b *borrowedReader) Close() error { return nil }

// release waits for any read in progress, and makes later reads fail. It returns the error of the
// caller's reader, if any.
func (b *borrowedReader) release() error {
	if b.abort != nil {
		b.abort()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.in = nil
	return b.err
}

// attachmentContent is the content of an attachment, which is read when the session is saved.
type attachmentContent struct {
	in    io.Reader
	start int64 // initial offset of in, or -1 if in cannot seek
	used  bool
}

func newContent(in io.Reader) *attachmentContent {
	c := &attachmentContent{in: in, start: -1}
	if seeker, ok := in.(io.Seeker); ok {
		if at, err := seeker.Seek(0, io.SeekCurrent); err == nil {
			c.start = at
		}
	}
	return c
}

// open returns the reader, positioned at the start of the content.
func (c *attachmentContent) open() (io.Reader, error) {
	if !c.used {
		c.used = true
		return c.in, nil
	}
	seeker, ok := c.in.(io.Seeker)
	if !ok || c.start < 0 {
		return nil, &UsageError{
			"the content of an attachment", "it was read by an earlier attempt to save, and has no Seek to read it again",
		}
	}
	_, err := seeker.Seek(c.start, io.SeekStart)
	return c.in, err
}

// newMultipartUpload returns the body of a batch with attachments. It is a multipart form (RFC
// 7578) with one part for the commands, followed by one part for each attachment.
func newMultipartUpload(batch []byte, contents []*attachmentContent) (*upload, error) {
	var text bytes.Buffer
	form := multipart.NewWriter(&text)
	part := func(name string) error { // writes the header of a part; the content is spliced in later
		_, err := form.CreatePart(textproto.MIMEHeader{"Content-Disposition": {`form-data; name="` + name + `"`}})
		return err
	}
	if err := part("main"); err != nil {
		return nil, err
	}
	_, _ = text.Write(batch) // writes to a bytes.Buffer cannot fail
	prefixes := make([][]byte, 0, len(contents))
	for range contents {
		if err := part("content"); err != nil {
			return nil, err
		}
		prefixes = append(prefixes, bytes.Clone(text.Bytes()))
		text.Reset()
	}
	if err := form.Close(); err != nil {
		return nil, err
	}
	rewindable := !slices.ContainsFunc(contents, func(c *attachmentContent) bool { return c.start < 0 })
	return &upload{contentType: form.FormDataContentType(), rewindable: rewindable, open: func() (io.Reader, error) {
		var all []io.Reader
		for i, c := range contents {
			in, err := c.open()
			if err != nil {
				return nil, err
			}
			all = append(all, bytes.NewReader(prefixes[i]), in)
		}
		return io.MultiReader(append(all, bytes.NewReader(text.Bytes()))...), nil
	}}, nil
}
