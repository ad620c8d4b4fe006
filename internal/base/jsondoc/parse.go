package jsondoc

import (
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// padBytes is the number of zero bytes that follow the text while it is scanned. The padding allows
// eight bytes to be loaded at any offset, and its first zero terminates every scanning loop.
const padBytes = 8

// A Parser encodes JSON texts as documents. The zero value is ready to use. It reuses its scratch
// memory, so after warming up it does not allocate. A Parser must not be used by more than one
// goroutine at a time.
type Parser struct {
	input      []byte // the JSON as the caller passed it; never modified
	buf        []byte // copy of input, followed by padBytes zero bytes; made canonical in place
	inputBytes int    // len(input)

	// Making the text canonical removes white space and shortens escapes, so the bytes after them
	// have to move toward the start of buf. They are moved lazily, by compactTo.
	// buf[:compacted-gap] is finished canonical text, and gap is the number of bytes removed so
	// far. buf[compacted:] has not been moved yet; the input byte at offset i belongs at i-gap.
	gap       int
	compacted int

	// width is the size of an offset in the index, in bytes.
	width int
	// index holds the tables of the arrays and objects that have been closed so far.
	index []byte
	// slots is a stack of the entries of all open arrays and objects, outermost first. Each element
	// is the offset of its entry in the canonical text. Once the entry's value has a table, the
	// element is instead tableMark plus the offset in index at which that table ends.
	slots        []uint32
	fingerprints []byte // parallel to slots; meaningful only for the entries of objects
	top          int    // number of slots in use
	// frames[1] to frames[depth] are the open arrays and objects, outermost first. frames[0] is
	// unused.
	frames [DepthMax + 1]frame
	depth  int

	names []nameRef // scratch for sorting the names of one large object
	out   []byte    // scratch for the document that Parse or Check encodes
}

// A frame is an array or object that is still open.
type frame struct {
	base   int32 // position of its first entry in Parser.slots
	object bool
}

// tableMark flags an element of Parser.slots that holds the end of a table in Parser.index. All
// offsets are below 1<<31, so the bit is free. It is never stored: appendTable replaces it with
// slotFlag, whose position depends on the offset width.
const tableMark = 1 << 31

// parsers is a pool for callers that parse too rarely to keep their own Parser.
var parsers = sync.Pool{New: func() any { return new(Parser) }}

// Parse encodes text as a newly allocated document. Any JSON value may be the root. Any error is a
// *SyntaxError.
func Parse(text []byte) (Doc, error) {
	p := parsers.Get().(*Parser)
	defer parsers.Put(p)
	if len(text) >= measuredBytesMin {
		return p.Append(nil, text)
	}
	scratch := p.out[:0]
	if n := estimateBytes(len(text)); n > scratchBytesMax && bufpool.IsPooled(n) {
		scratch = bufpool.Get(n)
		defer bufpool.Put(scratch)
	}
	out, err := p.Append(scratch, text)
	if err != nil {
		return nil, err
	}
	doc := slices.Clone(out)
	if cap(out) <= scratchBytesMax {
		p.out = out
	}
	return doc, nil
}

// ParsePooled is like Parse, but saves a copy of a large document by encoding it in a buffer from
// bufpool, which has spare capacity. The caller should pass the document to bufpool.Put when done.
func ParsePooled(text []byte) (Doc, error) {
	n := estimateBytes(len(text))
	if !bufpool.IsPooled(n) {
		return Parse(text)
	}
	p := parsers.Get().(*Parser)
	defer parsers.Put(p)
	return p.Append(bufpool.Get(n), text)
}

// Append encodes text as a document and appends it to dst. Any JSON value may be the root. On
// failure, it returns dst unchanged and a *SyntaxError. text and dst must not overlap.
func (p *Parser) Append(dst, text []byte) ([]byte, error) {
	if len(text) > TextBytesMax {
		err := newSyntaxError(text, TextBytesMax, "document is larger than 256 MiB", "")
		err.tooLarge = true
		return dst, err
	}
	if len(text) >= measuredBytesMin {
		return p.appendMeasured(dst, text)
	}
	out, err := p.appendAtWidth(slices.Grow(dst, estimateBytes(len(text))), text, minOffsetWidth(len(text)))
	p.release()
	if err != nil {
		return dst, err
	}
	return out, nil
}

// appendMeasured is like Append, but allocates each buffer once, at the size that a Meter computes.
// It builds the index in the output, behind the text.
func (p *Parser) appendMeasured(dst, text []byte) ([]byte, error) {
	var m Meter
	m.Add(text)
	memory.CollectBefore(m.ParseBytes() - int64(cap(dst)))
	indexStart := len(dst) + int(m.DocBytes()-m.indexBytes)
	out := dst
	if size := indexStart + int(min(m.indexBytes, IndexBytesMax)); size > cap(dst) {
		out = append(make([]byte, 0, size), dst...)
	}
	p.index = out[indexStart:indexStart]
	p.slots = make([]uint32, m.openEntriesMax)
	p.fingerprints = make([]byte, m.openEntriesMax+8)
	p.names = make([]nameRef, 0, m.fieldsMax)
	out, err := p.appendAtWidth(out, text, minOffsetWidth(len(text)))
	p.index = nil
	p.release()
	if err != nil {
		return dst, err
	}
	return out, nil
}

// appendAtWidth appends the document with the smallest offset width that fits. The given width is a
// first guess from the length of the input, and is nearly always right. It can be wrong in two
// ways:
//   - The index is too large for the guessed width. The text is then encoded again with a larger
//     width.
//   - The canonical text is so much shorter than the input that a smaller width may suffice. The
//     canonical text is then encoded again, with that smaller width as the guess.
func (p *Parser) appendAtWidth(dst, text []byte, width int) ([]byte, error) {
	out, ok, err := p.tryWidth(dst, text, width)
	for err == nil && !ok {
		width++
		out, ok, err = p.tryWidth(dst, text, width)
	}
	if err != nil {
		return dst, err
	}
	textBytes := getUint(out, len(dst)+headerFixedBytes, width)
	if smallest := minOffsetWidth(textBytes); smallest < width && len(text) != textBytes {
		start := len(dst) + headerFixedBytes + width
		return p.appendAtWidth(dst, slices.Clone(out[start:start+textBytes]), smallest)
	}
	return out, nil
}

// tryWidth appends the document with the given offset width. ok is false if the index is too large
// for that width.
//
// It copies the text to its final place in out, and makes it canonical there.
func (p *Parser) tryWidth(dst, text []byte, width int) (out []byte, ok bool, err error) {
	header := len(dst)
	start := header + headerFixedBytes + width
	out = memory.Grow(dst, start-header+len(text)+padBytes)[:start+len(text)+padBytes]
	memory.Copy(out[start:], text)
	clear(out[start+len(text):])
	p.reset(text, out[start:], width)
	if err := p.scan(); err != nil {
		return dst, false, err
	}
	if len(p.index) >= int(slotFlag(width)) && width < widthMax {
		return dst, false, nil
	}
	if len(p.index) > IndexBytesMax {
		return dst, false, p.indexTooLarge()
	}
	textBytes := p.inputBytes - p.gap
	out[header], out[header+1] = formatMagic, byte(width-widthMin)
	appendUint(out[:header+headerFixedBytes], uint32(textBytes), width)
	return append(memory.Grow(out[:start+textBytes], len(p.index)), p.index...), true, nil
}

// estimateBytes returns the space to reserve for encoding a text of n bytes. It allows a quarter of
// the text's length plus 16 bytes for the index, so that appending the index rarely allocates.
func estimateBytes(n int) int { return headerFixedBytes + widthMax + n + n/4 + padBytes + 16 }

func (p *Parser) reset(text, buf []byte, width int) {
	p.input, p.buf, p.inputBytes = text, buf, len(text)
	p.gap, p.compacted = 0, 0
	p.width = width
	p.index = p.index[:0]
	p.top, p.depth = 0, 0
	if len(p.slots) == 0 {
		p.growSlots()
	}
}

// growSlots enlarges the slot stack. p.fingerprints is eight bytes longer than p.slots, so that
// eight fingerprints can be loaded at the position of any slot.
func (p *Parser) growSlots() { p.resizeSlots(max(64, 2*len(p.slots))) }

// reserveSlots makes room for n more slots in one allocation.
func (p *Parser) reserveSlots(n int) {
	if p.top+n > len(p.slots) {
		p.resizeSlots(max(p.top+n+n/64, 2*len(p.slots)))
	}
}

func (p *Parser) resizeSlots(n int) {
	slots := make([]uint32, n)
	copy(slots, p.slots)
	fingerprints := make([]byte, n+8)
	copy(fingerprints, p.fingerprints)
	p.slots, p.fingerprints = slots, fingerprints
}

// release drops the references to the caller's memory, and any scratch buffers larger than
// scratchBytesMax. To compute their sizes, it counts 5 bytes for a slot with its fingerprint, and
// 16 bytes, an upper bound, for a nameRef.
func (p *Parser) release() {
	p.input, p.buf = nil, nil
	if cap(p.index) > scratchBytesMax {
		p.index = nil
	}
	if 5*len(p.slots) > scratchBytesMax {
		p.slots, p.fingerprints = nil, nil
	}
	if cap(p.names)*16 > scratchBytesMax {
		p.names = nil
	}
}

func (p *Parser) indexTooLarge() error {
	err := newSyntaxError(p.input, p.inputBytes, "document has too many values for its size: its index would be larger than 192 MiB", "")
	err.tooLarge = true
	return err
}

// drop removes the input bytes from offset i to k from the canonical text.
func (p *Parser) drop(i, k int) {
	p.compactTo(i)
	p.gap += k - i
	p.compacted = k
}

// compactTo moves the input before offset i to its final position in the canonical text.
func (p *Parser) compactTo(i int) {
	if p.gap > 0 {
		copy(p.buf[p.compacted-p.gap:], p.buf[p.compacted:i])
	}
	p.compacted = i
}
