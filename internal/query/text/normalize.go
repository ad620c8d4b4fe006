package text

import (
	"bytes"
	"unicode/utf8"
)

// appendForm appends the token w to dst, after removing or replacing the characters that f
// specifies; see tokenForm.
func appendForm(dst, w []byte, f tokenForm) []byte {
	switch f {
	case acronymForm:
		for _, b := range w {
			if b != '.' {
				dst = append(dst, b)
			}
		}
		return dst
	case apostropheForm:
		start := len(dst)
		for i := 0; i < len(w); {
			if size := apostropheAt(w, i); size > 0 {
				dst = append(dst, '\'')
				i += size
				continue
			}
			dst = append(dst, w[i])
			i++
		}
		appended := dst[start:]
		if bytes.HasSuffix(appended, []byte("'s")) || bytes.HasSuffix(appended, []byte("'S")) {
			dst = dst[:len(dst)-2]
		}
		return dst
	default:
		return append(dst, w...)
	}
}

// isLowerASCII reports whether s is ASCII without upper-case letters. It returns false for any
// other text, even if that is in lower case.
func isLowerASCII(s []byte) bool {
	for _, b := range s {
		if b >= utf8.RuneSelf || 'A' <= b && b <= 'Z' {
			return false
		}
	}
	return true
}

// lowerInPlace applies foldWordRune to each character of s. It overwrites s, and allocates a
// new slice only if a non-ASCII letter grows.
func lowerInPlace(s []byte) []byte {
	for i, b := range s {
		if b >= utf8.RuneSelf {
			return lowerNonASCII(s, i)
		}
		if 'A' <= b && b <= 'Z' {
			s[i] = b + ('a' - 'A')
		}
	}
	return s
}

// lowerNonASCII is the slow path of lowerInPlace, starting at offset i. A lower-case letter may
// take more or fewer bytes than its upper-case form.
func lowerNonASCII(s []byte, i int) []byte {
	read, write := i, i
	for read < len(s) {
		r, size := utf8.DecodeRune(s[read:])
		low := foldWordRune(r)
		if write+utf8.RuneLen(low) > read+size {
			return append(s[:write:write], bytes.Map(foldWordRune, s[read:])...)
		}
		read += size
		write += utf8.EncodeRune(s[write:read], low)
	}
	return s[:write]
}
