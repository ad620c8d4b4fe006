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

// upload is a body that is read from the caller while it is sent, and so may be larger than memory.
type upload struct {
	contentType string
	open        func() (io.Reader, error) // from its beginning, each time; an error when it was read and cannot be read again
	abort       func()                    // makes a read that waits return; nil where reads end by themselves
	rewinds     bool                      // open can be called again
}

// borrowed is the caller's reader for the time of one attempt. The transport may go on reading when it has the answer already; giveBack ends that.
type borrowed struct {
	abort func()
	mu    sync.Mutex // guards in, and is held while it is read
	in    io.Reader  // nil once it was given back
	err   error      // why in could not be read
}

var errGivenBack = errors.New("the request is over")

func (b *borrowed) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.in == nil {
		return 0, errGivenBack
	}
	n, err := b.in.Read(p)
	if err != nil && err != io.EOF { // a wrapped one is a failure
		b.err = err
	}
	return n, err
}

// Close implements io.Closer. The reader is the caller's, and stays open.
func (b *borrowed) Close() error { return nil }

// giveBack waits for a read that is going on; after it there is none. The error is that of the caller's reader.
func (b *borrowed) giveBack() error {
	if b.abort != nil {
		b.abort()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.in = nil
	return b.err
}

// content is what shall be attached: a reader that is read when the session is saved.
type content struct {
	in    io.Reader
	start int64 // where in began, if it can go back there; otherwise -1
	used  bool
}

func newContent(in io.Reader) *content {
	c := &content{in: in, start: -1}
	if seeker, ok := in.(io.Seeker); ok {
		if at, err := seeker.Seek(0, io.SeekCurrent); err == nil {
			c.start = at
		}
	}
	return c
}

// open returns the reader at its beginning.
func (c *content) open() (io.Reader, error) {
	if !c.used {
		c.used = true
		return c.in, nil
	}
	seeker, ok := c.in.(io.Seeker)
	if !ok || c.start < 0 {
		return nil, &UsageError{"the content of an attachment", "it was read by an earlier attempt to save, and has no Seek to read it again"}
	}
	_, err := seeker.Seek(c.start, io.SeekStart)
	return c.in, err
}

// formOf is a batch with contents: the commands, and then each content, as parts of a form (RFC 7578).
func formOf(batch []byte, contents []*content) (*upload, error) {
	var text bytes.Buffer
	form := multipart.NewWriter(&text)
	part := func(name string) error { // begins a part; its content follows in the stream
		_, err := form.CreatePart(textproto.MIMEHeader{"Content-Disposition": {`form-data; name="` + name + `"`}})
		return err
	}
	if err := part("main"); err != nil {
		return nil, err
	}
	_, _ = text.Write(batch) // a buffer takes all
	between := make([][]byte, 0, len(contents))
	for range contents {
		if err := part("content"); err != nil {
			return nil, err
		}
		between = append(between, bytes.Clone(text.Bytes()))
		text.Reset()
	}
	if err := form.Close(); err != nil {
		return nil, err
	}
	rewinds := !slices.ContainsFunc(contents, func(c *content) bool { return c.start < 0 })
	return &upload{contentType: form.FormDataContentType(), rewinds: rewinds, open: func() (io.Reader, error) {
		var all []io.Reader
		for i, c := range contents {
			in, err := c.open()
			if err != nil {
				return nil, err
			}
			all = append(all, bytes.NewReader(between[i]), in)
		}
		return io.MultiReader(append(all, bytes.NewReader(text.Bytes()))...), nil
	}}, nil
}
