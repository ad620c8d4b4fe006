package rookery

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/textproto"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// multipartBody is the request body of a batch with attachments: the commands, followed by the
// content of each attachment. The contents are read while the request is being sent.
type multipartBody struct {
	reader      *io.PipeReader
	contentType string
	done        chan error
}

// startMultipartBody starts the goroutine that writes the body. The caller must call wait when the
// request has ended.
func startMultipartBody(commands io.Reader, contents []load.Attachment) *multipartBody {
	reader, writer := io.Pipe()
	buffered := bufio.NewWriterSize(writer, 64<<10)
	parts := multipart.NewWriter(buffered)
	body := &multipartBody{reader: reader, contentType: parts.FormDataContentType(), done: make(chan error, 1)}
	go func() {
		err := writeMultipart(parts, commands, contents)
		if err == nil {
			err = buffered.Flush()
		}
		_ = writer.CloseWithError(err) // never fails
		body.done <- err
	}()
	return body
}

// wait stops the writing goroutine and waits for it. It returns the error from reading an
// attachment, if there was one.
func (b *multipartBody) wait() error {
	_ = b.reader.Close()
	if err := <-b.done; !errors.Is(err, io.ErrClosedPipe) {
		return err
	}
	return nil
}

func writeMultipart(parts *multipart.Writer, commands io.Reader, contents []load.Attachment) error {
	if err := writePart(parts, "main", textproto.MIMEHeader{"Content-Type": {"application/json"}}, commands); err != nil {
		return err
	}
	for i := range contents {
		content, err := contents[i].Open()
		if err != nil {
			return err
		}
		header := textproto.MIMEHeader{"Content-Type": {"application/octet-stream"}, "Command-Type": {"AttachmentStream"}}
		if err := errors.Join(writePart(parts, fmt.Sprint("attachment_", i), header, content), content.Close()); err != nil {
			return err
		}
	}
	return parts.Close()
}

func writePart(parts *multipart.Writer, name string, header textproto.MIMEHeader, content io.Reader) error {
	header.Set("Content-Disposition", `form-data; name="`+name+`"`)
	part, err := parts.CreatePart(header)
	if err == nil {
		_, err = io.Copy(part, content)
	}
	return err
}
