package trace

import "encoding/hex"

// Header is the name of the HTTP header that carries a SpanContext, in the canonical form of
// net/http.
const Header = "Traceparent"

// ID identifies a trace.
type ID [16]byte

func (id ID) String() string { return hex.EncodeToString(id[:]) }

// SpanID identifies a span within its trace.
type SpanID [8]byte

func (id SpanID) String() string { return hex.EncodeToString(id[:]) }

// SpanContext is the part of a span that is passed to other processes. The zero value means no span.
type SpanContext struct {
	TraceID ID
	SpanID  SpanID
	Sampled bool
}

// IsValid reports whether c identifies a span.
func (c SpanContext) IsValid() bool { return c.TraceID != ID{} && c.SpanID != SpanID{} }

// Traceparent returns c as the value of a traceparent header, or "" if c is not valid.
func (c SpanContext) Traceparent() string {
	if !c.IsValid() {
		return ""
	}
	flags := "-00"
	if c.Sampled {
		flags = "-01"
	}
	return "00-" + c.TraceID.String() + "-" + c.SpanID.String() + flags
}

// ParseTraceparent parses a header of the form "version-traceid-spanid-flags" without allocating.
// It returns the zero value for an invalid header, which the standard requires a receiver to ignore.
// A version after 00 may have more fields.
func ParseTraceparent(text string) SpanContext {
	const length = 55
	if len(text) < length || text[2] != '-' || text[35] != '-' || text[52] != '-' {
		return SpanContext{}
	}
	var c SpanContext
	var version, flags [1]byte
	isHex := decodeHex(version[:], text[:2]) && decodeHex(c.TraceID[:], text[3:35]) &&
		decodeHex(c.SpanID[:], text[36:52]) && decodeHex(flags[:], text[53:length])
	if !isHex || !c.IsValid() || version[0] == 0xff {
		return SpanContext{}
	}
	if len(text) > length && (version[0] == 0 || text[length] != '-') {
		return SpanContext{}
	}
	c.Sampled = flags[0]&1 != 0
	return c
}

// decodeHex decodes text into dst, and reports whether it has only lower-case hexadecimal digits.
func decodeHex(dst []byte, text string) bool {
	for i := range len(text) {
		digit := text[i]
		switch {
		case '0' <= digit && digit <= '9':
			digit -= '0'
		case 'a' <= digit && digit <= 'f':
			digit -= 'a' - 10
		default:
			return false
		}
		dst[i/2] = dst[i/2]<<4 | digit
	}
	return true
}
