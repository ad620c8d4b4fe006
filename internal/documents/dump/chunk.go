package dump

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Chunk is a piece of an attachment's content, stored as one item of kind Attachments. Documents
// refer to the content by its hash. An attachment's chunks are consecutive.
type Chunk struct {
	Hash string // hash of the whole content, as documents refer to it; not computed by this package
	Size int64  // size of the whole content, in bytes
	Off  int64  // offset of Data in the content
	Data []byte
}

// IsLast reports whether c is the last chunk of its content.
func (c *Chunk) IsLast() bool { return c.Off+int64(len(c.Data)) == c.Size }

// ChunkError reports attachment chunks that do not match their declared size or offset.
type ChunkError struct {
	Hash string
	Msg  string
}

func (e *ChunkError) Error() string { return fmt.Sprintf("attachment %s: %s", quote(e.Hash), e.Msg) }

func (e *ChunkError) Kind() fault.Kind { return fault.Invalid }

// AddAttachment adds an attachment of size bytes, read from content. If content fails or has a
// different length, all later writes and Close return the error too, so that a dump with a partial
// attachment cannot be mistaken for a complete one.
func (w *Writer) AddAttachment(hash string, size int64, content io.Reader) error {
	if w.chunk == nil {
		w.chunk = make([]byte, ChunkBytes)
	}
	for off := int64(0); ; {
		n, err := io.ReadFull(content, w.chunk[:min(ChunkBytes, size-off)])
		if err != nil {
			return w.fail(fmt.Errorf("read attachment %s: %w", quote(hash), err))
		}
		if err := w.addChunk(Chunk{Hash: hash, Size: size, Off: off, Data: w.chunk[:n]}); err != nil {
			return err
		}
		if off += int64(n); off == size {
			break
		}
	}
	if n, err := io.ReadFull(content, w.chunk[:1]); n > 0 || !errors.Is(err, io.EOF) {
		return w.fail(&ChunkError{
			Hash: hash, Msg: fmt.Sprintf("its content is longer than %d bytes, or could not be read to the end: %v", size, err),
		})
	}
	return nil
}

// fail makes err the writer's sticky error, unless it has one, and returns err.
func (w *Writer) fail(err error) error {
	if w.out.err == nil {
		w.out.err = err
	}
	return err
}

func (w *Writer) addChunk(c Chunk) error {
	return w.Add(Attachments, c.Append)
}

// Append appends the JSON text of the item for c.
func (c *Chunk) Append(dst []byte) []byte {
	dst = jsondoc.AppendString(append(dst, `{"Hash":`...), c.Hash)
	dst = strconv.AppendInt(append(dst, `,"Size":`...), c.Size, 10)
	dst = strconv.AppendInt(append(dst, `,"Off":`...), c.Off, 10)
	dst = base64.StdEncoding.AppendEncode(append(dst, `,"Data":"`...), c.Data)
	return append(dst, `"}`...)
}

// ChunkDecoder decodes the attachment items that a Reader returns, and checks that the chunks are
// contiguous. The zero value is ready to use.
type ChunkDecoder struct {
	current Chunk // the unfinished content; Hash is "" if there is none
	nextOff int64
	data    []byte
}

// Decode decodes the next item of kind Attachments. Data is valid until the next call. Decode
// returns a *ShapeError for a malformed item, and a *ChunkError for a chunk that does not follow
// the previous one.
//
// If a *ChunkError comes with a Chunk whose Hash is set, the error refers to the previous content,
// which was left unfinished. The Chunk is then valid, and starts the next content.
func (d *ChunkDecoder) Decode(doc jsondoc.Doc) (Chunk, error) {
	chunk, err := d.parse(doc.Root())
	if err != nil {
		return Chunk{}, err
	}
	if d.current.Hash != "" && chunk.Off == 0 {
		incomplete := d.Close()
		d.advance(chunk)
		return chunk, incomplete
	}
	if d.current.Hash == "" && chunk.Off == 0 {
		d.advance(chunk)
		return chunk, nil
	}
	if chunk.Hash != d.current.Hash || chunk.Size != d.current.Size || chunk.Off != d.nextOff {
		return Chunk{}, &ChunkError{Hash: chunk.Hash, Msg: fmt.Sprintf("the chunk at byte %d does not continue the previous chunk", chunk.Off)}
	}
	d.advance(chunk)
	return chunk, nil
}

// advance records which chunk must follow the given one.
func (d *ChunkDecoder) advance(chunk Chunk) {
	d.current, d.nextOff = Chunk{Hash: chunk.Hash, Size: chunk.Size}, chunk.Off+int64(len(chunk.Data))
	if chunk.IsLast() {
		d.current = Chunk{}
	}
}

// Close must be called after the last chunk. It returns a *ChunkError if that chunk did not
// complete its content.
func (d *ChunkDecoder) Close() error {
	if d.current.Hash == "" {
		return nil
	}
	err := &ChunkError{Hash: d.current.Hash, Msg: fmt.Sprintf("the content ends after %d of %d bytes", d.nextOff, d.current.Size)}
	d.current = Chunk{}
	return err
}

func (d *ChunkDecoder) parse(item jsondoc.Value) (Chunk, error) {
	hash, _ := item.Field("Hash")
	size, _ := item.Field("Size")
	off, _ := item.Field("Off")
	data, _ := item.Field("Data")
	chunk := Chunk{Hash: hash.Str()}
	var sizeOK, offOK bool
	chunk.Size, sizeOK = size.Int64()
	chunk.Off, offOK = off.Int64()
	if chunk.Hash == "" || !sizeOK || !offOK || data.Kind() != jsondoc.String {
		return Chunk{}, &ShapeError{Msg: "an attachment chunk must have the strings Hash and Data and the integers Size and Off"}
	}
	var err error
	d.data, err = base64.StdEncoding.AppendDecode(d.data[:0], data.Bytes(nil))
	chunk.Data = d.data
	if err != nil {
		return Chunk{}, &ShapeError{Msg: "the data of an attachment is not base64: " + err.Error()}
	}
	n := int64(len(chunk.Data))
	if chunk.Off < 0 || chunk.Size < 0 || chunk.Size-chunk.Off < n || n == 0 && chunk.Size > 0 {
		return Chunk{}, &ShapeError{Msg: fmt.Sprintf("a chunk of %d bytes at offset %d is not valid for an attachment of %d bytes", n, chunk.Off, chunk.Size)}
	}
	return chunk, nil
}
