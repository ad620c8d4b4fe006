package rlz

import (
	"encoding/binary"
	"slices"
	"unsafe"
)

// A Decoder decompresses the blocks of one dictionary.
type Decoder struct{ dictionary paddedDictionary }

// NewDecoder returns a decoder with a copy of the first DictionaryBytesMax bytes of dictionary.
func NewDecoder(dictionary []byte) *Decoder {
	d := new(Decoder)
	copy(d.dictionary[:DictionaryBytesMax], dictionary)
	return d
}

// Append appends the value in block, which has valueBytes bytes, to dst. It may overwrite
// SlackBytes of the capacity after the value. It returns dst and false if block is malformed.
func (d *Decoder) Append(dst, block []byte, valueBytes int) (_ []byte, ok bool) {
	count, start := binary.Uvarint(block)
	if start <= 0 || count > uint64(len(block)-start) || (len(block)-start-int(count))%phraseBytes != 0 {
		return dst, false
	}
	literalsEnd := start + int(count)
	grown := slices.Grow(dst, valueBytes+SlackBytes)
	out := grown[len(dst) : len(dst)+valueBytes+SlackBytes]
	pos := position{literal: start, phrase: literalsEnd}
	for {
		if pos = d.copyPhrases(out, block, pos); pos.phrase == len(block) {
			break
		}
		p := phraseAt(block, pos.phrase)
		literals := p.literals()
		if p.length() == 0 {
			literals += p.offset()
		}
		if pos.literal+literals > literalsEnd || pos.out+literals > valueBytes {
			return dst, false
		}
		pos.out += copy(out[pos.out:], block[pos.literal:][:literals])
		pos.out += copy(out[pos.out:], d.dictionary[p.offset():][:p.length()])
		pos.literal += literals
		pos.phrase += phraseBytes
	}
	if pos.literal > literalsEnd || pos.out+literalsEnd-pos.literal != valueBytes {
		return dst, false
	}
	copy(out[pos.out:], block[pos.literal:literalsEnd])
	return grown[:len(dst)+valueBytes], true
}

// position holds the offsets of the next literal and phrase in a block, and of the next output.
type position struct{ literal, phrase, out int }

// phraseAt loads a phrase together with the byte before it, which every block has.
func phraseAt(block []byte, offset int) phrase {
	return phrase(binary.LittleEndian.Uint32(block[offset-1:]) >> 8)
}

// copyPhrasesPortably decodes phrases by copying both of their parts at the greatest possible length;
// the next phrase overwrites the excess. It stops at a phrase without a match, and where such a copy
// would leave block or out.
//
// Every read of a document runs this loop. Its condition covers all accesses, so it avoids the
// compiler's bounds checks.
func (d *Decoder) copyPhrasesPortably(out, block []byte, pos position) position {
	type chunk = [literalsMax + 1]byte
	in, to := unsafe.Pointer(unsafe.SliceData(block)), unsafe.Pointer(unsafe.SliceData(out))
	dictionary := unsafe.Pointer(&d.dictionary)
	lastPhrase, lastLiteral, lastOut := len(block)-phraseBytes, len(block)-len(chunk{}), len(out)-SlackBytes
	for pos.phrase <= lastPhrase && pos.literal <= lastLiteral && pos.out <= lastOut {
		p := phrase(binary.LittleEndian.Uint32((*[4]byte)(unsafe.Add(in, pos.phrase-1))[:]) >> 8)
		if p.length() == 0 {
			break
		}
		*(*chunk)(unsafe.Add(to, pos.out)) = *(*chunk)(unsafe.Add(in, pos.literal))
		pos.literal += p.literals()
		pos.out += p.literals()
		match, source := (*[4][16]byte)(unsafe.Add(to, pos.out)), (*[4][16]byte)(unsafe.Add(dictionary, p.offset()))
		match[0] = source[0]
		match[1] = source[1]
		match[2] = source[2]
		match[3] = source[3]
		pos.out += p.length()
		pos.phrase += phraseBytes
	}
	return pos
}
