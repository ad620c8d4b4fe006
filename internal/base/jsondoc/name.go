package jsondoc

import (
	"bytes"
	"math/bits"
	"slices"
)

// A fingerprint is a one-byte hash of a name. Eight fingerprints can be compared in one word
// operation, so a name can be found, or shown to be new, without reading the other names. Swiss
// tables use their control bytes in the same way (abseil.io/about/design/swisstables).
//
// The hash function is part of the stored format. Let n be the length of the name, and a and b its
// first and last eight bytes as little-endian integers. For a shorter name, both are the whole name
// padded with zeros. The fingerprint is the top byte of (a + b*fingerprintMul + n) *
// fingerprintMul, modulo 1<<64.
const fingerprintMul = 0x9E3779B97F4A7C15 // 1<<64 divided by the golden ratio; odd

func mixFingerprint(a, b uint64, n int) byte {
	return byte((a + b*fingerprintMul + uint64(n)) * fingerprintMul >> 56)
}

// fingerprint returns the fingerprint of b[:n]. b must have at least eight bytes, even if n is
// smaller.
func fingerprint(b []byte, n int) byte {
	a := le64(b)
	if n >= 8 {
		return mixFingerprint(a, le64(b[n-8:]), n)
	}
	a &= 1<<(8*n) - 1
	return mixFingerprint(a, a, n)
}

// fingerprintString is like fingerprint but does not read past the end of the name.
func fingerprintString(s string) byte {
	n := len(s)
	if n >= 8 {
		return mixFingerprint(loadString64(s), loadString64(s[n-8:]), n)
	}
	a := loadShortString64(s)
	return mixFingerprint(a, a, n)
}

// loadString64 loads the first eight bytes of s as a little-endian integer.
func loadString64(s string) uint64 { return uint64(loadString32(s)) | uint64(loadString32(s[4:]))<<32 }

func loadString32(s string) uint32 {
	_ = s[3]
	return uint32(s[0]) | uint32(s[1])<<8 | uint32(s[2])<<16 | uint32(s[3])<<24
}

// loadShortString64 loads a string of fewer than eight bytes as a little-endian integer, padded
// with zeros. It uses overlapping loads, so the middle bytes may be loaded twice into the same
// position.
func loadShortString64(s string) uint64 {
	n := len(s)
	if n >= 4 {
		return uint64(loadString32(s)) | uint64(loadString32(s[n-4:]))<<(8*(n-4))
	}
	if n == 0 {
		return 0
	}
	return uint64(s[0]) | uint64(s[n/2])<<(8*(n/2)) | uint64(s[n-1])<<(8*(n-1))
}

// needsEscape reports whether the canonical form of s may differ from s. That is the case if s
// contains a control character, a quote, a backslash, or the byte 0xED, which starts a surrogate.
// 0xED also starts some Hangul characters, which need no escape.
//
// It tests eight bytes at a time. A shorter name is padded with spaces, because zeros would count
// as control characters.
func needsEscape(s string) bool {
	n := len(s)
	var m uint64
	if n >= 8 {
		m = specialBytes(loadString64(s[n-8:]))
		for i := 0; i+8 < n; i += 8 {
			m |= specialBytes(loadString64(s[i:]))
		}
	} else {
		m = specialBytes(loadShortString64(s) | ' '*ones<<(8*n))
	}
	return m != 0 && needsEscapeSlow(s)
}

// needsEscapeSlow is the bytewise slow path of needsEscape. It is needed because specialBytes also
// flags all non-ASCII bytes.
func needsEscapeSlow(s string) bool {
	for i := 0; i < len(s); i++ {
		if c := s[i]; c < ' ' || c == '"' || c == '\\' || c == 0xED {
			return true
		}
	}
	return false
}

// matchBytes returns a mask that has the high bit set in each byte where x equals fp. Bytes that
// are more significant than a true match may be false positives.
func matchBytes(x uint64, fp byte) uint64 {
	x ^= uint64(fp) * ones
	return (x - ones) &^ x & highs
}

// scanName scans the field name whose opening quote is at offset i of the input, and pushes the
// field onto the stack p.slots. It returns the input offset after the closing quote. For the first
// linearFieldsMax fields of an object, it returns an error if the name is a duplicate.
//
// In the body, i and end are offsets in the input, start is the offset of the name in the canonical
// text, and n is the length of the canonical name without its quotes.
func (p *Parser) scanName(i int) (int, error) {
	compactedBefore := p.compacted
	start := i - p.gap
	end, err := p.scanString(i)
	if err != nil {
		return 0, err
	}
	raw := p.buf[i+1:]
	// scanString rewrote an escape in the name. That moved the name to its canonical offset only up
	// to the last such escape (see Parser.gap). Move the rest too, and read the name from its
	// canonical offset.
	if p.compacted != compactedBefore {
		p.compactTo(end)
		raw = p.buf[start+1:]
	}
	n := end - p.gap - start - 2
	base := int(p.frames[p.depth].base)
	if p.top-base < linearFieldsMax {
		fp := fingerprint(raw, n)
		if p.isDuplicate(base, start, n, fp, end) {
			return 0, p.duplicateNameError(i, start, n)
		}
		p.push(uint32(start))
		p.fingerprints[p.top-1] = fp
		return end, nil
	}
	p.push(uint32(start)) // Parser.close finds the duplicates of a large object by sorting
	return end, nil
}

// isDuplicate reports whether the innermost object, whose fields are p.slots[base:p.top], already
// has a field with the given name. The name begins at start in the canonical text, has n bytes
// between its quotes, and has the fingerprint fp. The input has been scanned up to offset i.
func (p *Parser) isDuplicate(base, start, n int, fp byte, i int) bool {
	for k := base; k < p.top; k += 8 {
		for m := matchBytes(le64(p.fingerprints[k:]), fp); m != 0; m &= m - 1 {
			slot := k + bits.TrailingZeros64(m)/8
			if slot >= p.top {
				return false
			}
			if p.fingerprints[slot] == fp && p.sameName(slot, start, n, i) {
				return true
			}
		}
	}
	return false
}

// sameName reports whether the field in p.slots[slot] has the name that begins at start in the
// canonical text and has n bytes between its quotes. The input has been scanned up to offset i.
func (p *Parser) sameName(slot, start, n, i int) bool {
	p.compactTo(i) // both names must be at their canonical offsets
	other := p.entryStart(p.slots[slot])
	return bytes.Equal(p.buf[other+1:other+2+n], p.buf[start+1:start+2+n]) // includes the closing quote
}

// A nameRef refers to the name of a field of a large object, for sorting.
type nameRef struct {
	start, quotedBytes int32 // range in the canonical text, including both quotes
	// field is the position of the field in its object, starting at 0.
	field int32
}

// sortNames sorts the fields in p.slots[base:p.top] by name, into p.names. It returns the position
// in the object, starting at 0, of the first field that repeats an earlier name, or -1 if there is
// none.
func (p *Parser) sortNames(base int) (duplicate int) {
	p.names = p.names[:0]
	for k := base; k < p.top; k++ {
		start := p.entryStart(p.slots[k])
		n := stringEnd(p.buf, start) - start
		p.names = append(p.names, nameRef{start: int32(start), quotedBytes: int32(n), field: int32(k - base)})
	}
	slices.SortFunc(p.names, func(a, b nameRef) int {
		if c := bytes.Compare(p.nameBytes(a), p.nameBytes(b)); c != 0 {
			return c
		}
		return int(a.field - b.field)
	})
	duplicate = -1
	for k := 1; k < len(p.names); k++ {
		a, b := p.names[k-1], p.names[k]
		if (duplicate < 0 || int(b.field) < duplicate) && bytes.Equal(p.nameBytes(a), p.nameBytes(b)) {
			duplicate = int(b.field)
		}
	}
	return duplicate
}

// nameBytes returns the name that ref refers to, with its closing quote but without its opening
// quote.
func (p *Parser) nameBytes(ref nameRef) []byte { return p.buf[ref.start+1 : ref.start+ref.quotedBytes] }

// stringEnd returns the offset after the closing quote of the canonical string that begins at
// start.
func stringEnd(text []byte, start int) int {
	for i := start + 1; ; i++ {
		i += bytes.IndexByte(text[i:], '"')
		if text[i-1] != '\\' || backslashesBefore(text, i)%2 == 0 {
			return i + 1
		}
	}
}

func backslashesBefore(text []byte, i int) (n int) {
	for text[i-1-n] == '\\' {
		n++
	}
	return n
}
