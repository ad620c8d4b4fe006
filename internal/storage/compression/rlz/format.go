package rlz

// A block consists of the number of literal bytes as a uvarint, those bytes, and the phrases. A
// phrase is a little-endian integer of three bytes:
//
//	bits   field
//	0-5    length of the match
//	6-9    number of literals that precede the match
//	10-23  offset of the match in the dictionary
//
// In a phrase without a match, the offset is a further number of literals. The literals that remain
// after the last phrase end the value.
const (
	phraseBytes = 3
	matchBits   = 6
	literalBits = 4
	offsetBits  = 24 - matchBits - literalBits

	matchMax    = 1<<matchBits - 1
	literalsMax = 1<<literalBits - 1
	offsetMax   = 1<<offsetBits - 1
)

// Limits of the format.
const (
	// DictionaryBytesMax is the longest dictionary. It fits in a first-level cache.
	DictionaryBytesMax = 1 << offsetBits
	// ValueBytesMax is the longest value. Longer ones gain more from references to their own content.
	ValueBytesMax = 8 << 10
	// SlackBytes is how far the decoder may write past the end of a value.
	SlackBytes = literalsMax + 1 + matchMax + 1
)

// paddedDictionary lets a match of any offset be copied at its greatest length.
type paddedDictionary [DictionaryBytesMax + matchMax + 1]byte

type phrase uint32

func newPhrase(literals, offset, length int) phrase {
	return phrase(length | literals<<matchBits | offset<<(matchBits+literalBits))
}

func (p phrase) length() int   { return int(p & matchMax) }
func (p phrase) literals() int { return int(p >> matchBits & literalsMax) }
func (p phrase) offset() int   { return int(p >> (matchBits + literalBits) & offsetMax) }

func appendPhrase(dst []byte, p phrase) []byte { return append(dst, byte(p), byte(p>>8), byte(p>>16)) }
