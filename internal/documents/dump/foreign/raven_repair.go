package foreign

import (
	"bytes"
	"fmt"
)

// RepairRavenJSON returns a copy of text without the two deviations from JSON that RavenDB servers
// write: it escapes control characters in strings, and removes a comma between a value and a
// closing bracket. It preserves all other errors, and leaves valid JSON unchanged.
func RepairRavenJSON(text []byte) []byte {
	out := make([]byte, 0, len(text))
	inString, escaped := false, false
	for i, c := range text {
		switch {
		case escaped:
			escaped = false
		case c == '"':
			inString = !inString
		case inString && c == '\\':
			escaped = true
		case inString && c < ' ':
			out = fmt.Appendf(out, `\u%04x`, c)
			continue
		case !inString && c == ',' && isTrailingComma(text, i):
			continue
		}
		out = append(out, c)
	}
	return out
}

// isTrailingComma reports whether the comma text[i] ends an array or object that is not empty.
func isTrailingComma(text []byte, i int) bool {
	const blanks = " \t\r\n"
	before := bytes.TrimRight(text[:i], blanks)
	after := bytes.TrimLeft(text[i+1:], blanks)
	if len(before) == 0 || len(after) == 0 {
		return false
	}
	last := before[len(before)-1]
	return last != '{' && last != '[' && (after[0] == '}' || after[0] == ']')
}
