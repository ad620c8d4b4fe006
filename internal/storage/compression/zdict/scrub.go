package zdict

import (
	"math/bits"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// zstd keeps parts of recent values in internal buffers that this package cannot reach, but the
// plaintext of an encrypted database must not linger in memory. To erase these parts, the package
// makes zstd process a dummy text that fills every buffer at least as far as the values did.

// Scrub overwrites the remains of values in the encoder's buffers.
func (e *Encoder) Scrub() {
	if e.longest == 0 {
		return
	}
	e.scratch = e.encoder.EncodeAll(scrubText(min(e.longest, windowBytes)), e.scratch[:0])
	e.longest = 0
}

// scrub overwrites the remains of values in the decoder's buffers.
func (s *decoderState) scrub(frames *scrubFrames) {
	if s.longest == 0 {
		return
	}
	textBytes, frame := frames.dummyFrame(s.longest)
	s.scratch = slices.Grow(s.scratch[:0], textBytes+decodeSlackBytes)
	if _, err := s.decoder.DecodeAll(frame, s.scratch); err != nil {
		invariant.Assert(false, "cannot decode the scrub frame: %v", err)
	}
	clear(s.frame[:cap(s.frame)])
	s.longest = 0
}

// scrubText returns the dummy text for values of n bytes. It is twice as long and has few
// repetitions, so that seven eighths of it are literals. It uses only 64 distinct bytes, so that
// the literals are entropy coded too. It has one repetition per 512 bytes, without which zstd would
// store it uncompressed.
func scrubText(n int) []byte {
	text := make([]byte, max(1<<10, 2*n))
	state := uint64(0x9E3779B97F4A7C15)
	for i := range text { // xorshift64 (Marsaglia, "Xorshift RNGs", 2003)
		state ^= state << 13
		state ^= state >> 7
		state ^= state << 17
		text[i] = byte(state>>40) & 63
	}
	// the repetition must be long, because zstd skips ahead where it finds no matches
	for end := 512; end <= len(text); end += 512 {
		copy(text[end-64:end], text[end-128:])
	}
	return text
}

// scrubFrames caches dummy texts as zstd frames. frames[k] serves for values of up to 2^k bytes,
// and is created on first use.
type scrubFrames struct {
	mu     sync.Mutex
	frames [bits.UintSize][]byte
}

// dummyFrame returns the dummy frame for values of n bytes, and its decompressed length. A
// decoder's buffers hold at most one block, so n is capped at that size.
func (s *scrubFrames) dummyFrame(n int) (textBytes int, frame []byte) {
	sizeClass := bits.Len(uint(min(n, blockBytesMax) - 1))
	length := max(1<<10, 2<<sizeClass)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.frames[sizeClass] == nil {
		e, err := NewEncoder(nil)
		invariant.Assert(err == nil, "encoder without dictionary: %v", err)
		s.frames[sizeClass] = e.encoder.EncodeAll(scrubText(1<<sizeClass), nil)
	}
	return length, s.frames[sizeClass]
}
