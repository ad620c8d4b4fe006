package web

import (
	"bytes"
	"errors"
	"io"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
)

// A large body is received without work memory, so that a slow client does not block other requests.
// The request then reserves what the whole body will take, in one call.

// A BodyKind says what a handler makes of a JSON body, which decides how much memory that takes.
type BodyKind int

const (
	// DocumentBody is parsed with package jsondoc, and stored.
	DocumentBody BodyKind = iota
	// BatchBody is parsed, and its documents are copied and stored. The handler reserves for its commands.
	BatchBody
	// ObjectBody is parsed, and its values become strings or fields of structs.
	ObjectBody
	// DefinitionBody is decoded with encoding/json, perhaps several times.
	DefinitionBody
)

// bodySize describes a JSON text; see jsondoc.Meter.
type bodySize struct{ textBytes, docBytes, parseBytes, values int64 }

// estimateSize is much faster than a jsondoc.Meter, and good enough for a text that is far from any limit.
func estimateSize(text []byte) bodySize {
	const indexBytesPerValue = 8
	values := int64(bytes.Count(text, []byte(",")))
	docBytes := int64(len(text)) + values*indexBytesPerValue
	return bodySize{textBytes: int64(len(text)), docBytes: docBytes, parseBytes: 2 * docBytes, values: values}
}

// cost returns the memory that a body of this kind certainly takes, and what it may take in addition.
func (k BodyKind) cost(s bodySize) (certainBytes, expectedBytes int64) {
	parsed := s.textBytes + s.parseBytes
	switch k {
	case DocumentBody:
		return parsed, database.CommitBytes(s.docBytes)
	case BatchBody:
		return max(parsed, 2*s.docBytes), database.CommitBytes(s.docBytes) + s.values*batchValueBytes
	case ObjectBody:
		return parsed + s.textBytes + s.values*objectValueBytes, s.textBytes + s.values*objectValueBytes
	default:
		return parsed + definitionCopies*s.textBytes + s.values*definitionValueBytes, s.values * definitionValueBytes
	}
}

// BodyBytesMax returns the size of the largest body that this node accepts: the constant
// BodyBytesMax, or less on a node with little memory.
func (r *Request) BodyBytesMax() int64 {
	budget := r.Budget
	if budget == nil && r.DB != nil {
		budget = r.DB.Memory()
	}
	return min(BodyBytesMax, max(budget.LimitBytes()/bodyMemoryShare, bodyLimitBytesMin))
}

// receiveBody returns the whole body, decompressed, and reserves for it. It reuses the memory of buf
// if that is large enough.
func (r *Request) receiveBody(kind BodyKind, buf []byte) ([]byte, error) {
	if r.Body == nil || r.ContentLength == 0 {
		return nil, nil
	}
	r.BodyReader = r.WithIdleTimeout(r.Body)
	body, compressed, err := r.decompressBody(&r.BodyReader)
	if err != nil {
		return nil, err
	}
	defer r.BodyReader.Done()
	length := r.ContentLength
	switch {
	case compressed || length < 0:
		return r.ReadAll(kind, body, buf)
	case length <= smallBodyBytes:
		return readSized(body, buf, int(length))
	case length > r.BodyBytesMax():
		return nil, bodyTooLarge(length, r.BodyBytesMax())
	}
	transfer := r.openMemory().transferAccount()
	if length > bodyPreallocBytes || transfer.TryGrow(length) != nil {
		text, err := r.ReadAll(kind, body, buf)
		if err == nil && int64(len(text)) < length {
			err = &BodyReadError{Cause: io.ErrUnexpectedEOF}
		}
		return text, err
	}
	defer transfer.Shrink(length)
	text, err := readSized(body, buf, int(length))
	if err != nil {
		return nil, err
	}
	r.BodyReader.Done() // The wait for memory is not the client's fault.
	return text, r.reserve(kind.cost(estimateSize(text)))
}

// readSized reads a body with a known length.
func readSized(in io.Reader, buf []byte, length int) ([]byte, error) {
	if cap(buf) < length {
		buf = bufpool.Get(length)
	}
	_, err := io.ReadFull(in, buf[:length])
	// io.ReadFull returns io.EOF if it read nothing, but the body is still incomplete.
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, &BodyReadError{Cause: err}
	}
	return buf[:length], nil
}

// ReadAll reads src, which is the body or a part of it, to its end, and reserves for it. More than
// r.BodyBytesMax() bytes are an error. ReadAll reuses the memory of buf.
func (r *Request) ReadAll(kind BodyKind, src io.Reader, buf []byte) ([]byte, error) {
	text, isComplete, err := readChunk(src, buf[:0])
	switch {
	case err != nil:
		return nil, err
	case !isComplete:
		return r.readSpooled(kind, src, text)
	case len(text) <= smallBodyBytes:
		return text, nil
	}
	r.BodyReader.Done()
	return text, r.reserve(kind.cost(estimateSize(text)))
}

// readChunk appends to buf until it has receiveChunkBytes, or src ends.
func readChunk(src io.Reader, buf []byte) (_ []byte, isComplete bool, _ error) {
	for len(buf) < receiveChunkBytes {
		if len(buf) == cap(buf) {
			buf = append(bufpool.Get(max(bodyInitialBytes, min(4*len(buf), receiveChunkBytes))), buf...)
		}
		n, err := src.Read(buf[len(buf):min(cap(buf), receiveChunkBytes)])
		buf = buf[:len(buf)+n]
		switch {
		case errors.Is(err, io.EOF):
			return buf, true, nil
		case memory.IsRefusal(err):
			return nil, false, err
		case err != nil:
			return nil, false, &BodyReadError{Cause: err}
		}
	}
	return buf, false, nil
}

// readSpooled continues ReadAll after its first chunk.
func (r *Request) readSpooled(kind BodyKind, src io.Reader, chunk []byte) (_ []byte, err error) {
	s := r.newSpool()
	defer s.reset()
	var meter jsondoc.Meter
	for isComplete := false; ; {
		if size := s.Size() + int64(len(chunk)); size > r.BodyBytesMax() {
			return nil, bodyTooLarge(size, r.BodyBytesMax())
		}
		meter.Add(chunk)
		if err := s.write(chunk); err != nil {
			return nil, err
		}
		if isComplete {
			break
		}
		if chunk, isComplete, err = readChunk(src, chunk[:0]); err != nil {
			return nil, err
		}
	}
	r.BodyReader.Done()
	size := bodySize{textBytes: s.Size(), docBytes: meter.DocBytes(), parseBytes: meter.ParseBytes(), values: meter.Values()}
	if err := r.reserve(kind.cost(size)); err != nil {
		return nil, err
	}
	text := bufpool.Get(int(s.Size()))[:s.Size()]
	_, err = io.ReadFull(s.Reader(), text)
	return text, err
}
