package web

import (
	"errors"
	"io"
	"mime"
	"mime/multipart"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// A MultipartReader reads a body of the type multipart/form-data or multipart/mixed.
type MultipartReader struct {
	request   *Request
	parts     *multipart.Reader
	current   io.Reader // the decoded content of the current part
	readBytes int64     // of all parts
}

// A Part is one part of a multipart body. Its reader decodes the part's own Content-Encoding, and
// is valid until the next call of Next.
type Part struct {
	io.Reader
	Name, FileName string // empty if the part has no Content-Disposition
}

// Multipart returns a reader of the body's parts, or nil if the body has another type.
func (r *Request) Multipart() (*MultipartReader, error) {
	mediaType, params, err := mime.ParseMediaType(FirstValue(r.Header["Content-Type"]))
	if err != nil || mediaType != "multipart/form-data" && (mediaType != "multipart/mixed" || params["boundary"] == "") {
		return nil, nil //nolint:nilerr // Such a body is read as a whole.
	}
	body, err := r.BodyStream()
	if err != nil {
		return nil, err
	}
	if params["boundary"] == "" {
		return nil, InvalidForm("its Content-Type has no boundary")
	}
	return &MultipartReader{request: r, parts: multipart.NewReader(body, params["boundary"])}, nil
}

// Next returns the next part, or io.EOF after the last one.
func (m *MultipartReader) Next() (Part, error) {
	part, err := m.parts.NextRawPart()
	if err != nil {
		return Part{}, err
	}
	result := Part{Reader: m, Name: part.FormName(), FileName: part.FileName()}
	header := part.Header["Content-Encoding"]
	encodings, err := parseEncodings(header)
	if isFirst := m.current == nil; !m.request.FromOfficialClient() && (!isFirst || err != nil) {
		header = nil // Other programs rely on their attachments being stored as they were sent.
	} else if len(encodings) > 1 { // The data between two decoders has no limit.
		return result, errors.New("it has more than one Content-Encoding")
	}
	m.current, _, err = m.request.decompress(part, header)
	return result, err
}

// Read reads from the current part.
func (m *MultipartReader) Read(p []byte) (int, error) {
	n, err := m.current.Read(p)
	m.readBytes += int64(n)
	if limit := m.request.PartBytesMax; limit > 0 && m.readBytes > limit {
		return 0, fault.Errorf(fault.TooLarge, "the decompressed parts exceed the limit of %d KiB", limit>>10)
	}
	return n, err
}
