package dotnet

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode/utf16"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"
)

// Length returns the length of s in UTF-16 code units, as .NET counts it.
func Length(s string) int {
	n := 0
	for _, r := range s {
		n++
		if r > 0xFFFF {
			n++
		}
	}
	return n
}

// ByteOffset returns the byte offset of the n-th UTF-16 code unit of s, or len(s) if s is shorter.
func ByteOffset(s string, n int) int {
	for i, r := range s {
		if n <= 0 {
			return i
		}
		n--
		if r > 0xFFFF {
			n--
		}
	}
	return len(s)
}

// Unescape decodes the escapes of a string literal. badOffset is the offset of an unknown escape,
// or -1.
func Unescape(raw string) (s string, badOffset int) {
	if strings.IndexByte(raw, '\\') < 0 {
		return raw, -1
	}
	var b strings.Builder
	for i := 0; i < len(raw); i++ {
		if raw[i] != '\\' {
			b.WriteByte(raw[i])
			continue
		}
		i++
		if i == len(raw) {
			return "", i - 1
		}
		if k := strings.IndexByte(`nrt0\"'abfv/`, raw[i]); k >= 0 {
			b.WriteByte("\n\r\t\x00\\\"'\a\b\f\v/"[k])
			continue
		}
		if raw[i] != 'u' || i+5 > len(raw) {
			return "", i - 1
		}
		r, err := strconv.ParseUint(raw[i+1:i+5], 16, 32)
		if err != nil {
			return "", i - 1
		}
		i += 4
		if low, ok := lowSurrogate(raw[i+1:]); ok && utf16.IsSurrogate(rune(r)) {
			r = uint64(utf16.DecodeRune(rune(r), low))
			i += 6
		}
		b.WriteRune(rune(r))
	}
	return b.String(), -1
}

// lowSurrogate returns the low half of a surrogate pair, if s starts with its escape.
func lowSurrogate(s string) (rune, bool) {
	if len(s) < 6 || s[0] != '\\' || s[1] != 'u' {
		return 0, false
	}
	r, err := strconv.ParseUint(s[2:6], 16, 32)
	return rune(r), err == nil && 0xDC00 <= r && r < 0xE000
}

// collators holds collators for the invariant culture, which are not safe for concurrent use.
var collators = sync.Pool{New: func() any { return collate.New(language.Und) }}

// Compare compares strings in the order of the invariant culture: a, A, ä, b. Only identical
// strings are equal, so that a minimum does not depend on the order of its inputs.
func Compare(a, b string) int {
	c, _ := collators.Get().(*collate.Collator)
	defer collators.Put(c)
	return cmp.Or(c.CompareString(a, b), strings.Compare(a, b))
}

var guidPattern = regexp.MustCompile(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)

// FormatGUID applies the layouts N, B and P to a GUID. It returns any other string unchanged.
func FormatGUID(s, layout string) string {
	if !guidPattern.MatchString(s) {
		return s
	}
	switch layout {
	case "N", "n":
		return strings.ReplaceAll(s, "-", "")
	case "B", "b":
		return "{" + s + "}"
	case "P", "p":
		return "(" + s + ")"
	}
	return s
}

// CutPlaceholder splits a placeholder such as "0,-4:F1" into its value, width and layout. It
// returns false if the width is not a 16-bit integer.
func CutPlaceholder(s string) (value string, width int, layout string, ok bool) {
	s, layout, _ = strings.Cut(s, ":")
	value, alignment, aligned := strings.Cut(s, ",")
	n, err := strconv.ParseInt(strings.TrimSpace(alignment), 10, 16)
	return strings.TrimSpace(value), int(n), layout, !aligned || err == nil
}
