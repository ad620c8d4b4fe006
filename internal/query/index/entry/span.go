package entry

import "bytes"

// SpanMark follows the ticks of a computed time span in the rows and partial results of a reduce,
// so that the reduce can distinguish it from a number. As a JSON exponent, it changes no value.
const SpanMark = "E-000"

// TrimSpanMarks returns JSON text without any SpanMark. It does not modify text, but may return it.
func TrimSpanMarks(text []byte) []byte {
	if !bytes.Contains(text, []byte(SpanMark)) {
		return text
	}
	trimmed := make([]byte, 0, len(text))
	inString, escaped := false, false
	for _, c := range text {
		switch {
		case escaped:
			escaped = false
		case c == '\\':
			escaped = true
		case c == '"':
			inString = !inString
		case !inString && (c == ',' || c == ']' || c == '}'):
			trimmed = bytes.TrimSuffix(trimmed, []byte(SpanMark))
		}
		trimmed = append(trimmed, c)
	}
	return trimmed
}
