package requestbody

import (
	"bytes"
	"io"
	"mime/multipart"
	"net/textproto"
)

// A Form is the framing of a multipart form (RFC 7578) with which a session saves attachments. The
// first part contains the commands of the save (the JSON body of POST /bulk_docs), and is followed
// by one part for each attachment.
type Form struct {
	ContentType string

	prefixes [][]byte // the text before each attachment's content; the first one includes the commands
	suffix   []byte   // the text that follows the last attachment
}

// NewForm returns the form for the given commands and number of attachments.
func NewForm(commands []byte, attachments int) (*Form, error) {
	var text bytes.Buffer
	form := multipart.NewWriter(&text)
	addPart := func(name string) error { // writes the header of a part; the content is spliced in later
		_, err := form.CreatePart(textproto.MIMEHeader{"Content-Disposition": {`form-data; name="` + name + `"`}})
		return err
	}
	if err := addPart("main"); err != nil {
		return nil, err
	}
	_, _ = text.Write(commands) // writes to a bytes.Buffer cannot fail
	prefixes := make([][]byte, 0, attachments)
	for range attachments {
		if err := addPart("content"); err != nil {
			return nil, err
		}
		prefixes = append(prefixes, bytes.Clone(text.Bytes()))
		text.Reset()
	}
	if err := form.Close(); err != nil {
		return nil, err
	}
	return &Form{ContentType: form.FormDataContentType(), prefixes: prefixes, suffix: text.Bytes()}, nil
}

// Reader returns the whole form. contents must contain one reader for each attachment.
func (f *Form) Reader(contents []io.Reader) io.Reader {
	var readers []io.Reader
	for i, content := range contents {
		readers = append(readers, bytes.NewReader(f.prefixes[i]), content)
	}
	return io.MultiReader(append(readers, bytes.NewReader(f.suffix))...)
}
