package zdict

import (
	"fmt"
	"slices"

	"github.com/klauspost/compress/zstd"
	"github.com/rookerydb/rookery/internal/base/invariant"
)

// An Encoder compresses values with one dictionary, or with none. It is not safe for concurrent
// use.
//
// It takes about 0.9 MiB of memory with a dictionary, and 1.5 MiB without. Once warm, it does not
// allocate.
type Encoder struct {
	id      uint32
	encoder *zstd.Encoder
	longest int    // length of the longest value since the last Scrub
	scratch []byte // output buffer for Scrub
}

// NewEncoder returns an encoder for dictionary d, which is nil for none. It returns a *CorruptError
// if zstd rejects the dictionary.
func NewEncoder(d *Dictionary) (*Encoder, error) {
	e := &Encoder{}
	options := []zstd.EOption{
		zstd.WithEncoderLevel(encoderLevel), zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true),
		zstd.WithEncoderCRC(false), // pages and rows have their own checksums
		zstd.WithSingleSegment(true),
	}
	if d == nil {
		options = append(options, zstd.WithWindowSize(windowBytes))
	} else {
		if err := checkID(d); err != nil {
			return nil, err
		}
		e.id = d.ID
		options = append(options, zstd.WithWindowSize(dictionaryWindowBytes), zstd.WithEncoderDict(d.Bytes))
	}
	var err error
	if e.encoder, err = zstd.NewWriter(nil, options...); err != nil {
		return nil, corruptDictionaryError(err.Error())
	}
	return e, nil
}

// checkID rejects a dictionary whose embedded ID differs from d.ID, because zstd uses the embedded
// one.
func checkID(d *Dictionary) error {
	info, err := zstd.InspectDictionary(d.Bytes)
	if err != nil {
		return corruptDictionaryError(err.Error())
	}
	if info.ID() != d.ID || d.ID == 0 {
		return corruptDictionaryError(fmt.Sprintf("it is registered as %d, but has the ID %d", d.ID, info.ID()))
	}
	return nil
}

// ID returns the dictionary's ID, or 0 for none.
func (e *Encoder) ID() uint32 { return e.id }

// Append appends the stored form of value to dst. It is compressed if that saves at least an
// eighth, and plain otherwise. The output is deterministic. value must not overlap dst.
func (e *Encoder) Append(dst, value []byte) []byte {
	if len(value) < CompressBytesMin || len(value) > RawBytesMax {
		return AppendPlain(dst, value)
	}
	e.longest = max(e.longest, len(value))
	start := len(dst)
	dst = e.encoder.EncodeAll(value, slices.Grow(dst, len(value)+encodeOverheadBytes))
	body := frameBody(dst[start:], e.id, len(value))
	// Replace zstd's frame header with the header of a stored value. The new header is never
	// longer, so the frame's blocks can be moved down in place.
	header := appendHeader(dst[:start], kindCompressed, e.id, len(value))
	invariant.Assert(len(header)-start+len(body) <= len(dst)-start, "header of a compressed value has %d bytes", len(header)-start)
	dst = append(header, body...)
	if len(dst)-start > len(value)-len(value)/savingsDivisor {
		return AppendPlain(dst[:start], value)
	}
	return dst
}

// frameBody returns the blocks of a zstd frame that the encoder has just produced, that is,
// everything after the frame header. It asserts that the header declares dictionary id and the
// length rawBytes, and no checksum, because the decoder rebuilds the header from only these facts.
func frameBody(frame []byte, id uint32, rawBytes int) []byte {
	var h zstd.Header
	err := h.Decode(frame)
	if err != nil || h.DictionaryID != id || !h.HasFCS || h.FrameContentSize != uint64(rawBytes) || h.HasCheckSum {
		invariant.Assert(false, "unexpected zstd frame header %+v, %v", h, err)
	}
	return frame[h.HeaderSize:]
}
