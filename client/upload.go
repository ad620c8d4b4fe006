package client

import (
	"io"
	"slices"

	"github.com/rookerydb/rookery/client/internal/requestbody"
)

// An upload is a request body that is streamed from the caller's readers, so it may be larger than
// memory.
type upload struct {
	contentType string
	// open returns the body from its start. It fails if the body was consumed and cannot be
	// rewound.
	open       func() (io.Reader, error)
	abort      func() // unblocks a pending read; nil if reads return on their own
	rewindable bool   // open may be called more than once
}

// attachmentContent is the content of an attachment, which is read when the session is saved.
type attachmentContent struct {
	in    io.Reader
	start int64 // initial offset of reader, or -1 if it cannot seek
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

// newMultipartUpload returns the body of a batch with attachments.
func newMultipartUpload(batch []byte, contents []*attachmentContent) (*upload, error) {
	form, err := requestbody.NewForm(batch, len(contents))
	if err != nil {
		return nil, err
	}
	rewindable := !slices.ContainsFunc(contents, func(c *attachmentContent) bool { return c.start < 0 })
	return &upload{contentType: form.ContentType, rewindable: rewindable, open: func() (io.Reader, error) {
		var all []io.Reader
		for _, c := range contents {
			in, err := c.open()
			if err != nil {
				return nil, err
			}
			all = append(all, in)
		}
		return form.Reader(all), nil
	}}, nil
}
