package dump

import (
	"bytes"
	"errors"
	"io"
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
	end     error // why in has no more data: io.EOF or a read error

	encoding textEncoding
}

func newWindow(in io.Reader) *window {
	return &window{in: in, buf: make([]byte, windowBytes), line: 1}
}

// buffered returns the bytes that are available without reading.
func (t *window) buffered() []byte { return t.buf[t.r:t.w] }

// fill reads at least one more byte. It returns false if there is no more data, and t.end then has
// the reason.
func (t *window) fill() bool {
	if t.end != nil {
		return false
	}
	t.reserveSpace()
	for range emptyReadsMax {
		n, err := t.in.Read(t.buf[t.w:])
		t.w += n
		if err != nil {
			t.end = err
		}
		if n > 0 || err != nil {
			return n > 0
		}
	}
	t.end = io.ErrNoProgress
	return false
}

// emptyReadsMax limits consecutive reads that return neither data nor an error, as in package
// bufio.
const emptyReadsMax = 100

func (t *window) reserveSpace() {
	if t.w < len(t.buf) {
		return
	}
	if t.r >= len(t.buf)/2 { // moving the data frees at least as many bytes as it copies
		t.w = copy(t.buf, t.buffered())
		t.r = 0
		return
	}
	grown := make([]byte, 2*len(t.buf))
	t.w = copy(grown, t.buffered())
	t.buf, t.r = grown, 0
}

// advance consumes the first n buffered bytes. It shrinks a buffer that has grown for a huge item.
func (t *window) advance(n int) {
	b := t.buf[t.r : t.r+n]
	if lines := bytes.Count(b, newline); lines > 0 {
		t.line += int64(lines)
		t.lineOff = t.off + int64(bytes.LastIndexByte(b, '\n')) + 1
	}
	t.off += int64(n)
	t.r += n
	if remaining := t.w - t.r; len(t.buf) > keptBytesMax && remaining <= windowBytes/2 {
		small := make([]byte, windowBytes)
		t.w = copy(small, t.buffered())
		t.buf, t.r = small, 0
	} else if remaining == 0 {
		t.r, t.w = 0, 0
	}
}

var newline = []byte{'\n'}

// position returns the position of the i-th buffered byte.
func (t *window) position(i int) Position { return t.positionAfter(t.buffered()[:i]) }

// positionAfter returns the position after prefix, which must be a prefix of the buffered bytes.
func (t *window) positionAfter(prefix []byte) Position {
	p := Position{Off: t.off + int64(len(prefix)), Line: t.line}
	start := t.lineOff
	if lines := bytes.Count(prefix, newline); lines > 0 {
		p.Line += int64(lines)
		start = t.off + int64(bytes.LastIndexByte(prefix, '\n')) + 1
	}
	p.Col = p.Off - start + 1
	return p
}

// leadingSpace returns the number of white space bytes that come next, without consuming them. It
// stops reading once it has found limit of them.
func (t *window) leadingSpace(limit int) (n int) {
	for {
		for n < len(t.buffered()) && isBlank(t.buffered()[n]) {
			n++
		}
		if n < len(t.buffered()) || n >= limit || !t.fill() {
			return n
		}
	}
}

func isBlank(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

// peek consumes JSON white space, and returns the byte after it without consuming that. ok is false
// at the end of the text.
func (t *window) peek() (c byte, ok bool) {
	for {
		for i, c := range t.buffered() {
			if !isBlank(c) {
				t.advance(i)
				return c, true
			}
		}
		t.advance(len(t.buffered()))
		if !t.fill() {
			return 0, false
		}
	}
}

// lookAhead reads until at least n bytes are buffered or the input ends, and returns all buffered
// bytes.
func (t *window) lookAhead(n int) []byte {
	for t.w-t.r < n && t.fill() {
	}
	return t.buffered()
}

// readError returns the error that ended the input, or nil if the input has not failed.
func (t *window) readError() error {
	if errors.Is(t.end, io.EOF) {
		return nil
	}
	return t.end
}
