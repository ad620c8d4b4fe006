package dump

import (
	"bytes"
	"errors"
	"io"

	"github.com/rookerydb/rookery/internal/base/backpressure"
)

// window is a growable buffer through which a decoder reads the uncompressed text. It also tracks
// the current position.
//
// The buffered bytes start at the first unconsumed byte. fill extends them, and may move them in
// memory, so slices of the buffer are valid only until the next call to fill or advance.
type window struct {
	in      io.Reader
	buf     []byte
	r, w    int   // buf[r:w] is buffered and not yet consumed
	off     int64 // offset of buf[r] in the text
	line    int64 // line of buf[r], from 1
	lineOff int64 // offset of the start of that line
	endErr  error // the error that ended the input: io.EOF or a read error

	memory   *backpressure.Input // may be nil
	encoding textEncoding
	isBinary bool // positions have no line and column
}

func newWindow(in io.Reader, memory *backpressure.Input) *window {
	return &window{in: in, buf: make([]byte, windowBytes), line: 1, memory: memory}
}

// buffered returns the bytes that are available without reading.
func (wi *window) buffered() []byte { return wi.buf[wi.r:wi.w] }

// fill reads at least one more byte. It returns false if there is no more data, and wi.endErr then
// holds the reason.
func (wi *window) fill() bool {
	if wi.endErr == nil {
		wi.reserveSpace()
	}
	if wi.endErr != nil {
		return false
	}
	for range emptyReadsMax {
		n, err := wi.in.Read(wi.buf[wi.w:])
		wi.w += n
		if err != nil {
			wi.endErr = err
		}
		if n > 0 || err != nil {
			return n > 0
		}
	}
	wi.endErr = io.ErrNoProgress
	return false
}

// emptyReadsMax limits consecutive reads that return neither data nor an error, as in package
// bufio.
const emptyReadsMax = 100

func (wi *window) reserveSpace() {
	if wi.w < len(wi.buf) {
		return
	}
	if wi.r >= len(wi.buf)/2 { // moving the data frees at least as many bytes as it copies
		wi.w = copy(wi.buf, wi.buffered())
		wi.r = 0
		return
	}
	wi.resize(2 * len(wi.buf))
}

// resize moves the buffered bytes into a buffer of n bytes. Without memory for it, the input ends.
func (wi *window) resize(n int) {
	if err := wi.memory.AdjustBuffers(int64(n - len(wi.buf))); err != nil {
		wi.endErr = err
		return
	}
	buf := make([]byte, n)
	wi.w = copy(buf, wi.buffered())
	wi.buf, wi.r = buf, 0
}

// spillIfLarge is called when all n buffered bytes belong to an incomplete item. It may consume them
// and set them aside for take. It returns the number of bytes that remain buffered.
func (wi *window) spillIfLarge(n int) int {
	if !wi.memory.ShouldSpill(n) {
		return n
	}
	if err := wi.memory.Spill(wi.buffered()); err != nil {
		wi.endErr = err
	}
	wi.advance(n)
	if len(wi.buf) > windowBytes {
		wi.resize(windowBytes)
	}
	return 0
}

// take consumes the last n bytes of an item, and returns its whole text.
func (wi *window) take(n int) ([]byte, error) {
	rest := wi.buffered()[:n:n]
	wi.advance(n)
	return wi.memory.Complete(rest)
}

// discard consumes n bytes of an item that is not needed.
func (wi *window) discard(n int) {
	wi.memory.DiscardSpilled()
	wi.advance(n)
}

// advance consumes the first n buffered bytes. It shrinks a buffer that has grown for a huge item.
func (wi *window) advance(n int) {
	b := wi.buf[wi.r : wi.r+n]
	if lines := bytes.Count(b, newline); lines > 0 {
		wi.line += int64(lines)
		wi.lineOff = wi.off + int64(bytes.LastIndexByte(b, '\n')) + 1
	}
	wi.off += int64(n)
	wi.r += n
	if remaining := wi.w - wi.r; len(wi.buf) > reusedBufferBytesMax && remaining <= windowBytes/2 {
		wi.resize(windowBytes)
	} else if remaining == 0 {
		wi.r, wi.w = 0, 0
	}
}

var newline = []byte{'\n'}

// position returns the position of the i-th buffered byte.
func (wi *window) position(i int) Position { return wi.positionAfter(wi.buffered()[:i]) }

// positionAfter returns the position after prefix, which must be a prefix of the buffered bytes.
func (wi *window) positionAfter(prefix []byte) Position {
	if wi.isBinary {
		return Position{Off: wi.off + int64(len(prefix))}
	}
	p := Position{Off: wi.off + int64(len(prefix)), Line: wi.line}
	start := wi.lineOff
	if lines := bytes.Count(prefix, newline); lines > 0 {
		p.Line += int64(lines)
		start = wi.off + int64(bytes.LastIndexByte(prefix, '\n')) + 1
	}
	p.Col = p.Off - start + 1
	return p
}

// leadingSpace returns the number of white space bytes that come next, without consuming them. It
// stops reading at the given limit.
func (wi *window) leadingSpace(limit int) (n int) {
	for {
		for n < len(wi.buffered()) && isBlank(wi.buffered()[n]) {
			n++
		}
		if n < len(wi.buffered()) || n >= limit || !wi.fill() {
			return n
		}
	}
}

func isBlank(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

// peek consumes JSON white space, and returns the next byte without consuming it. ok is false at
// the end of the text.
func (wi *window) peek() (c byte, ok bool) {
	for {
		for i, c := range wi.buffered() {
			if !isBlank(c) {
				wi.advance(i)
				return c, true
			}
		}
		wi.advance(len(wi.buffered()))
		if !wi.fill() {
			return 0, false
		}
	}
}

// lookAhead reads until at least n bytes are buffered or the input ends, and returns all buffered
// bytes.
func (wi *window) lookAhead(n int) []byte {
	for wi.w-wi.r < n && wi.fill() {
	}
	return wi.buffered()
}

// Read consumes up to len(p) bytes.
func (wi *window) Read(p []byte) (int, error) {
	if len(wi.lookAhead(1)) == 0 {
		return 0, wi.endErr
	}
	n := copy(p, wi.buffered())
	wi.advance(n)
	return n, nil
}

// readError returns the error that ended the input, or nil if the input has not failed.
func (wi *window) readError() error {
	if errors.Is(wi.endErr, io.EOF) {
		return nil
	}
	return wi.endErr
}
