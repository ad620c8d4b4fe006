package rlz

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
)

const (
	// matchMin is the length of the strings in the hash table, and so of the shortest match.
	matchMin  = 6
	wordBytes = 8
	hashBits  = 14
	// skipShift makes the search skip one more position for every 32 without a match.
	skipShift = 5
)

// An Encoder compresses values with one dictionary.
type Encoder struct {
	dictionary *paddedDictionary
	offsets    *[1 << hashBits]uint16 // by hash: the last occurrence in the dictionary
}

// NewEncoder returns an encoder that shares the dictionary of d. It prefers matches near the end.
func NewEncoder(d *Decoder) *Encoder {
	e := &Encoder{dictionary: &d.dictionary, offsets: new([1 << hashBits]uint16)}
	for offset := range DictionaryBytesMax {
		e.offsets[hash(e.wordAt(offset))] = uint16(offset)
	}
	return e
}

func (e *Encoder) wordAt(offset int) uint64 {
	offset &= offsetMax
	return binary.LittleEndian.Uint64(e.dictionary[offset : offset+wordBytes])
}

func hash(word uint64) uint64 { return prefix(word) * 0x9e3779b97f4a7c15 >> (64 - hashBits) }

// prefix discards all but the first matchMin bytes of word.
func prefix(word uint64) uint64 { return word << (8 * (wordBytes - matchMin)) }

// A match says that value[start:end] occurs in the dictionary at offset.
type match struct{ start, end, offset uint16 }

// Append appends the block for value to dst. The value must not exceed ValueBytesMax or overlap dst.
func (e *Encoder) Append(dst, value []byte) []byte {
	var buf [128]match
	return appendBlock(dst, value, e.appendMatches(buf[:0], value, len(value)))
}

// AppendUpdate is a faster Append for a changed copy of the value in oldBlock, which had oldBytes bytes. It
// keeps the old matches that still apply, at the same distance from the start or the end, and searches only
// between them. The result is valid for any oldBlock.
func (e *Encoder) AppendUpdate(dst, value, oldBlock []byte, oldBytes int) []byte {
	count, n := binary.Uvarint(oldBlock)
	if n <= 0 || count > uint64(len(oldBlock)-n) {
		return e.Append(dst, value)
	}
	var buf [128]match
	matches, oldPos := buf[:0], 0
	shift, otherShift := 0, len(value)-oldBytes
	for at := n + int(count); at+phraseBytes <= len(oldBlock); at += phraseBytes {
		p := phraseAt(oldBlock, at)
		start := oldPos + p.literals()
		if oldPos = start + p.length(); p.length() == 0 {
			oldPos += p.offset()
			continue
		}
		if !e.appliesAt(p, value, start+shift) {
			if !e.appliesAt(p, value, start+otherShift) {
				continue
			}
			shift, otherShift = otherShift, shift
		}
		start += shift
		if start-endOf(matches) >= matchMin {
			matches = e.appendMatches(matches, value, start)
		}
		if covered := max(endOf(matches)-start, 0); covered+phraseBytes < p.length() {
			matches = append(matches, match{uint16(start + covered), uint16(start + p.length()), uint16(p.offset() + covered)})
		}
	}
	return appendBlock(dst, value, e.appendMatches(matches, value, len(value)))
}

// appliesAt reports whether value has the match of p at pos.
func (e *Encoder) appliesAt(p phrase, value []byte, pos int) bool {
	return pos >= 0 && pos <= len(value) && p.offset()+p.length() <= DictionaryBytesMax &&
		bytes.HasPrefix(value[pos:], e.dictionary[p.offset():][:p.length()])
}

func endOf(matches []match) int {
	if len(matches) == 0 {
		return 0
	}
	return int(matches[len(matches)-1].end)
}

func appendBlock(dst, value []byte, matches []match) []byte {
	count := len(value)
	for _, m := range matches {
		count -= int(m.end - m.start)
	}
	dst = binary.AppendUvarint(dst, uint64(count))
	dst = appendLiterals(slices.Grow(dst, count+literalsMax+1), value, matches)
	end := 0
	for _, m := range matches {
		literals := int(m.start) - end
		if literals > literalsMax {
			dst = appendPhrase(dst, newPhrase(0, literals, 0))
			literals = 0
		}
		offset, length := int(m.offset), int(m.end-m.start)
		for ; length > matchMax; length -= matchMax {
			dst = appendPhrase(dst, newPhrase(literals, offset, matchMax))
			literals = 0
			offset += matchMax
		}
		dst = appendPhrase(dst, newPhrase(literals, offset, length))
		end = int(m.end)
	}
	return dst
}

// appendLiterals appends the bytes between the matches. Beyond them, dst must have room for a chunk.
func appendLiterals(dst, value []byte, matches []match) []byte {
	type chunk = [literalsMax + 1]byte
	end := 0
	for _, m := range matches {
		if n := int(m.start) - end; n <= len(chunk{}) && end+len(chunk{}) <= len(value) {
			*(*chunk)(dst[len(dst):cap(dst)]) = chunk(value[end:]) // A fixed length needs no branches.
			dst = dst[:len(dst)+n]
		} else {
			dst = append(dst, value[end:m.start]...)
		}
		end = int(m.end)
	}
	return append(dst, value[end:]...)
}

// appendMatches finds further matches that start before limit. It is greedy, but also extends each
// match backward.
//
// A field name leads to an arbitrary one of its occurrences in the dictionary, and only the field's
// value to the best one. The later match therefore replaces the earlier ones that it covers.
func (e *Encoder) appendMatches(matches []match, value []byte, limit int) []match {
	end := endOf(matches)
	for pos := end; pos < limit && pos+wordBytes <= len(value); {
		word := binary.LittleEndian.Uint64(value[pos : pos+wordBytes])
		offset := int(e.offsets[hash(word)])
		if prefix(word^e.wordAt(offset)) != 0 {
			pos += 1 + (pos-end)>>skipShift
			continue
		}
		start := pos - e.matchBackward(value, pos, offset)
		end = pos + e.matchForward(value, pos, offset)
		for len(matches) > 0 && int(matches[len(matches)-1].start)+phraseBytes >= start {
			matches = matches[:len(matches)-1]
		}
		start = max(start, endOf(matches))
		matches = append(matches, match{uint16(start), uint16(end), uint16(offset - pos + start)})
		pos = end
	}
	return matches
}

// matchForward returns the number of equal bytes from value[pos] and from offset on. It compares
// only whole words, of which there must be one.
func (e *Encoder) matchForward(value []byte, pos, offset int) (n int) {
	for last := min(len(value)-wordBytes-pos, offsetMax-offset); n <= last; n += wordBytes {
		if diff := binary.LittleEndian.Uint64(value[pos+n:pos+n+wordBytes]) ^ e.wordAt(offset+n); diff != 0 {
			n += bits.TrailingZeros64(diff) / 8
			break
		}
	}
	return min(n, DictionaryBytesMax-offset)
}

// matchBackward is like matchForward for the bytes before these positions.
func (e *Encoder) matchBackward(value []byte, pos, offset int) (n int) {
	for last := min(pos, offset) - wordBytes; n <= last; n += wordBytes {
		if diff := binary.LittleEndian.Uint64(value[pos-n-wordBytes:pos-n]) ^ e.wordAt(offset-n-wordBytes); diff != 0 {
			return n + bits.LeadingZeros64(diff)/8
		}
	}
	return n
}
