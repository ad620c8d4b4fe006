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
	reader io.Reader
	start  int64 // initial offset of reader, or -1 if it cannot seek
	opened bool
}

func newAttachmentContent(in io.Reader) *attachmentContent {
	c := &attachmentContent{reader: in, start: -1}
	if seeker, ok := in.(io.Seeker); ok {
		if offset, err := seeker.Seek(0, io.SeekCurrent); err == nil {
			c.start = offset
		}
	}
	return c
}

// open returns the reader, positioned at the start of the content.
func (c *attachmentContent) open() (io.Reader, error) {
	if !c.opened {
		c.opened = true
		return c.reader, nil
	}
	seeker, ok := c.reader.(io.Seeker)
	if !ok || c.start < 0 {
		return nil, &UsageError{
			"the content of an attachment", "it was read by an earlier attempt to save, and has no Seek to read it again",
		}
	}
	_, err := seeker.Seek(c.start, io.SeekStart)
	return c.reader, err
}

// newMultipartUpload returns the body of a batch with attachments.
func newMultipartUpload(batch []byte, contents []*attachmentContent) (*upload, error) {
	form, err := requestbody.NewForm(batch, len(contents))
	if err != nil {
		return nil, err
	}
	rewindable := !slices.ContainsFunc(contents, func(c *attachmentContent) bool { return c.start < 0 })
	return &upload{contentType: form.ContentType, rewindable: rewindable, open: func() (io.Reader, error) {
		var readers []io.Reader
		for _, c := range contents {
			in, err := c.open()
			if err != nil {
				return nil, err
			}
			readers = append(readers, in)
		}
		return form.Reader(readers), nil
	}}, nil
}
