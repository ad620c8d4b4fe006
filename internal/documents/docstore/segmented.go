package docstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// SegmentedBody is a large stored body whose parts can be read and overwritten without
// decompressing the rest. It points into a page, so it is valid until the transaction ends or
// writes.
type SegmentedBody struct {
	value  *zdict.Segmented
	reader *jsondoc.PartialReader // reads value; nil before the first use
}

// span is a range of an encoded body.
type span struct{ start, end int }

// Len returns the length of the decompressed body in bytes.
func (b *SegmentedBody) Len() int { return b.value.Len() }

// Release makes the memory of the decompressed parts available for reuse. Calling it is optional.
func (b *SegmentedBody) Release() { b.value.Release() }

// find returns the range of the value at path, which is zero if there is no such value. ok reports
// whether the value exists and has at most excerptValueBytesMax.
func (b *SegmentedBody) find(path []string) (s span, ok bool, err error) {
	if b.reader == nil {
		b.reader, err = jsondoc.NewPartialReader(b.value, b.Len())
	}
	if err == nil {
		s.start, s.end, ok, err = b.reader.Find(path)
	}
	return s, ok && s.end-s.start <= excerptValueBytesMax, wrapDecompressError(err)
}

// read returns a copy of a range of the body.
func (b *SegmentedBody) read(s span) ([]byte, error) {
	text := make([]byte, s.end-s.start)
	_, err := b.value.ReadAt(text, int64(s.start))
	return text, wrapDecompressError(err)
}

// wrapDecompressError adds the operation to err, unless that is nil.
func wrapDecompressError(err error) error {
	if err != nil {
		return fmt.Errorf("decompress a document: %w", err)
	}
	return nil
}

// Excerpt returns a document that has only the values at paths, and the objects that lead to them.
// Each path consists of field names. Excerpt returns nil if one of the values is missing or long.
func (b *SegmentedBody) Excerpt(paths ...[]string) (jsondoc.Doc, error) {
	excerpt, err := jsondoc.Parse([]byte("{}"))
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		s, ok, err := b.find(path)
		if !ok {
			return nil, err
		}
		text, err := b.read(s)
		if err != nil {
			return nil, err
		}
		if excerpt, err = jsondoc.Set(excerpt, path, text); err != nil {
			return nil, wrapDecompressError(err)
		}
	}
	return excerpt, nil
}

// Overwrite returns a copy of the body in which the values at paths are replaced by their
// counterparts in excerpt, a changed result of Excerpt. b itself keeps its values.
//
// It returns nil if the change would move any text or affect the document's tables, that is, if a
// value changes its length, or is a nonempty array or object before or after the change. It also
// returns nil if the metadata is long, or if the result compresses badly. The caller must then
// edit the whole body.
func (b *SegmentedBody) Overwrite(excerpt jsondoc.Doc, paths ...[]string) (*CompressedBody, error) {
	defer b.value.Release()
	for _, path := range paths {
		value := excerpt.Root()
		for _, name := range path {
			value, _ = value.Field(name)
		}
		s, ok, err := b.find(path)
		if !ok || len(value.Raw()) != s.end-s.start || value.Len() > 0 {
			return nil, err
		}
		old, err := b.read(s)
		if err != nil || (old[0] == '{' || old[0] == '[') && len(old) > len("{}") {
			return nil, err
		}
		if _, err := b.value.WriteAt(value.Raw(), int64(s.start)); err != nil {
			return nil, wrapDecompressError(err)
		}
	}
	metadata, err := b.metadata()
	if metadata == nil {
		return nil, err
	}
	stored := b.value.Encode()
	if stored == nil {
		return nil, nil
	}
	return &CompressedBody{stored: stored, plainBytes: b.Len(), metadata: metadata}, nil
}

// metadata returns an excerpt with the document's metadata, if it has any. It returns nil if the
// metadata is long.
func (b *SegmentedBody) metadata() (jsondoc.Doc, error) {
	path := []string{docrow.MetadataName}
	switch s, _, err := b.find(path); {
	case err != nil:
		return nil, err
	case s == span{}:
		return b.Excerpt()
	}
	return b.Excerpt(path)
}

// CompressedBody is a body that Put can store without decompressing it. Unlike a SegmentedBody, it
// owns its memory.
type CompressedBody struct {
	stored     []byte // in a pooled buffer
	plainBytes int
	metadata   jsondoc.Doc // a document with only the body's @metadata
}

// MemoryBytes returns the memory that b holds.
func (b *CompressedBody) MemoryBytes() int { return cap(b.stored) + len(b.metadata) }

// Decompress returns the plain body. The caller owns the result.
func (b *CompressedBody) Decompress() (jsondoc.Doc, error) {
	data, err := zdict.DecodeFast(nil, b.stored)
	return data, wrapDecompressError(err)
}

// Release makes the memory of b available for reuse. Calling it is optional. Afterwards, b must not
// be used.
func (b *CompressedBody) Release() {
	bufpool.Put(b.stored)
	b.stored = nil
}
