package sortkey

import "bytes"

// A string is encoded as its bytes, with each zero byte escaped as 0x00 0xFF, followed by the
// terminator 0x00 0x01. The terminator sorts before anything that a longer string could have in its
// place. FoundationDB's tuple layer and CockroachDB use the same scheme.
const (
	zero        = 0x00
	escapedZero = 0xFF
	terminator  = 0x01
)

// AppendString appends s so that encoded strings sort in the order of bytes.Compare, regardless of
// what follows them. The encoding takes len(s)+2 bytes, plus one for each zero byte in s.
func AppendString[S ~string | ~[]byte](dst []byte, s S) []byte {
	for i := 0; i < len(s); i++ {
		dst = append(dst, s[i])
		if s[i] == zero {
			dst = append(dst, escapedZero)
		}
	}
	return append(dst, zero, terminator)
}

// DecodeString decodes the output of AppendString at the start of src, and appends the string to
// dst. On failure, it returns dst unchanged and a *CorruptError.
func DecodeString(dst, src []byte) (s, rest []byte, err error) {
	s, rest = dst, src
	for {
		i := bytes.IndexByte(rest, zero)
		if i < 0 || i+1 == len(rest) {
			return dst, src, truncatedError("string")
		}
		mark := rest[i+1]
		switch mark {
		case terminator:
			return append(s, rest[:i]...), rest[i+2:], nil
		case escapedZero:
			s = append(s, rest[:i+1]...)
		default:
			return dst, src, &CorruptError{What: "string", Msg: "a zero byte is neither escaped nor a terminator"}
		}
		rest = rest[i+2:]
	}
}
