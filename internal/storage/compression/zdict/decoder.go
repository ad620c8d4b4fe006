package zdict

import (
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/storage/compression/rlz"
)

// A Decoder decompresses values that were compressed with one dictionary, or with none. It is safe
// for concurrent use.
//
// It pools a few zstd decoders, each of which takes about as much memory as the dictionary. Once
// the pool is warm, decoding does not allocate if dst is large enough.
type Decoder struct {
	id         uint32
	dictionary []byte // the dictionary, or nil for none
	idle       chan *decoderState
	wipe       bool
	// scrubFrames caches the dummy zstd frames that decoderState.scrub decodes to overwrite zstd's
	// buffers. It is used only if wipe is set.
	scrubFrames scrubFrames

	// For a compact dictionary, only these fields and id are set.
	compact        *rlz.Decoder
	compactEncoder func() *rlz.Encoder
}

// decoderState holds the resources for one call at a time.
type decoderState struct {
	decoder *zstd.Decoder
	frame   []byte // the value, rebuilt as a full zstd frame
	longest int    // length of the longest value since the last call of scrub, which erases zstd's buffers
	scratch []byte // output buffer for scrub, up to 256 KiB
}

// DecoderOptions configures the memory use of a Decoder.
type DecoderOptions struct {
	// IdleMax limits the pooled zstd decoders. The default is 4; more than the number of CPUs gains
	// nothing.
	IdleMax int
	// Wipe makes Append overwrite the remains of the value in zstd's buffers before it returns.
	// That more than doubles the cost for a small value.
	Wipe bool
}

// NewDecoder returns a decoder for dictionary d, which is nil for none. It copies the dictionary.
// It returns a *CorruptError if zstd rejects the dictionary.
func NewDecoder(d *Dictionary, opts DecoderOptions) (*Decoder, error) {
	if d != nil && IsCompactName(d.Name) {
		return newCompactDecoder(d.ID, d.Bytes), nil
	}
	if opts.IdleMax <= 0 {
		opts.IdleMax = 4
	}
	dec := &Decoder{wipe: opts.Wipe, idle: make(chan *decoderState, opts.IdleMax)}
	if d != nil {
		if err := checkID(d); err != nil {
			return nil, err
		}
		dec.id, dec.dictionary = d.ID, slices.Clone(d.Bytes)
	}
	state, err := dec.newState()
	if err != nil {
		return nil, err
	}
	dec.putState(state)
	return dec, nil
}

func (d *Decoder) newState() (*decoderState, error) {
	options := []zstd.DOption{zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true), zstd.WithDecoderLowmem(true)}
	if d.dictionary != nil {
		options = append(options, zstd.WithDecoderDicts(d.dictionary))
	}
	z, err := zstd.NewReader(nil, options...)
	if err != nil {
		return nil, corruptDictionaryError(err.Error())
	}
	return &decoderState{decoder: z}, nil
}

// ID returns the dictionary's ID, or 0 for none.
func (d *Decoder) ID() uint32 { return d.id }

// Append decodes the stored form of a value, and appends the value to dst. It accepts plain
// values, the output of EncodeFast, and values that were compressed with this decoder's dictionary.
// Append allocates at most a few bytes more than the header's RawBytes.
//
// On error it returns dst unchanged, with a *CorruptError or *UnknownDictionaryError.
func (d *Decoder) Append(dst, stored []byte) ([]byte, error) {
	h, body, err := DecodeHeader(stored)
	if err != nil {
		return dst, err
	}
	if !h.Compressed {
		return append(dst, body...), nil
	}
	if h.Fast {
		return appendFastDecoded(dst, h, body)
	}
	if h.Dictionary != d.id {
		return dst, &UnknownDictionaryError{ID: h.Dictionary}
	}
	if h.Compact {
		return d.AppendCompact(dst, h.RawBytes, body)
	}
	if d.IsCompact() {
		return dst, corruptValueError("its kind does not match its dictionary")
	}
	state, err := d.takeState()
	if err != nil {
		return dst, err
	}
	defer d.putState(state)
	return state.appendDecoded(dst, h, body)
}

func (d *Decoder) takeState() (*decoderState, error) {
	select {
	case state := <-d.idle:
		return state, nil
	default:
		return d.newState()
	}
}

func (d *Decoder) putState(state *decoderState) {
	if d.wipe {
		state.scrub(&d.scrubFrames)
	}
	select {
	case d.idle <- state:
	default: // the pool is full
	}
}

// The frame header that the decoder reconstructs (RFC 8878, section 3.1.1.1) starts with frameMagic
// and a descriptor byte. frameDescriptor declares a single segment and a 4-byte content size, and
// frameDictionaryIDFlag adds a 4-byte dictionary ID.
const (
	frameMagic            = 0xFD2FB528
	frameDescriptor       = 0b10_1_0_0_0_00
	frameDictionaryIDFlag = 0b11
)

// appendDecoded decompresses body and appends the value to dst. A stored value omits the zstd frame
// header, so appendDecoded first rebuilds that header from h.
func (s *decoderState) appendDecoded(dst []byte, h Header, body []byte) ([]byte, error) {
	frame := binary.LittleEndian.AppendUint32(s.frame[:0], frameMagic)
	if h.Dictionary == 0 {
		frame = append(frame, frameDescriptor)
	} else {
		frame = append(frame, frameDescriptor|frameDictionaryIDFlag)
		frame = binary.LittleEndian.AppendUint32(frame, h.Dictionary)
	}
	frame = binary.LittleEndian.AppendUint32(frame, uint32(h.RawBytes))
	frame = append(frame, body...)
	if s.frame = frame; cap(frame) > frameBufferBytesMax {
		s.frame = nil
	}
	start := len(dst)
	grown := slices.Grow(dst, h.RawBytes+decodeSlackBytes)
	// The capacity is capped, so a value that expands beyond its declared length fails instead of
	// growing the buffer.
	out, err := s.decoder.DecodeAll(frame, grown[start:start:start+h.RawBytes+decodeSlackBytes])
	s.longest = max(s.longest, h.RawBytes)
	if err != nil {
		return dst, corruptValueError(err.Error())
	}
	if len(out) != h.RawBytes {
		return dst, corruptValueError("its length differs from the declared one")
	}
	return grown[:start+len(out)], nil
}
