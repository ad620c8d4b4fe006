package foreign

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// keyText returns the text of a non-empty string, a number or a boolean, for use in an ID. It
// returns false for any other value.
func keyText(v jsondoc.Value) (string, bool) {
	switch v.Kind() {
	case jsondoc.String:
		return v.Str(), len(v.Raw()) > len(`""`)
	case jsondoc.Number, jsondoc.Bool:
		return string(v.Raw()), true
	default:
		return "", false
	}
}

// escapeID percent-encodes the characters that are invalid in an ID. For a part of a composite key
// it also encodes slashes and percent signs, so that different keys yield different IDs.
func escapeID(text string, composite bool) string {
	needsEscape := func(r rune) bool { return r < ' ' || r == 0x7f || r == '\\' || composite && (r == '/' || r == '%') }
	if !strings.ContainsFunc(text, needsEscape) {
		return text
	}
	var id []byte
	for _, c := range []byte(text) {
		if needsEscape(rune(c)) {
			id = fmt.Appendf(id, "%%%02X", c)
		} else {
			id = append(id, c)
		}
	}
	return string(id)
}

// escapeTrailingSeparator percent-encodes a trailing / or |. An ID with such an ending asks the
// server to generate an ID, so each save of the document would create a copy.
func escapeTrailingSeparator(id string) string {
	if last := len(id) - 1; last >= 0 && (id[last] == '/' || id[last] == '|') {
		return fmt.Sprintf("%s%%%02X", id[:last], id[last])
	}
	return id
}

// idFromKey returns the ID for a key: the text of a scalar, or the values of an object or array
// joined by slashes.
func idFromKey(key jsondoc.Value) string {
	if key.Kind() != jsondoc.Object && key.Kind() != jsondoc.Array {
		text, _ := keyText(key)
		return escapeID(text, false)
	}
	parts := make([]string, 0, key.Len())
	for v := range key.Items() {
		text := v.Str()
		if v.Kind() != jsondoc.String {
			text = string(v.Raw())
		}
		parts = append(parts, escapeID(text, true))
	}
	return strings.Join(parts, "/")
}

// idFromPaths returns the ID formed by the values at the given paths. A field whose name contains a
// dot takes precedence over a nested path.
func idFromPaths(doc jsondoc.Value, paths []string) (string, error) {
	parts := make([]string, len(paths))
	for i, path := range paths {
		v, ok := doc.Field(path)
		if !ok {
			v, _ = doc.Path(path)
		}
		text, ok := keyText(v)
		if !ok {
			return "", invalidf("the document has no string or number in %s, which is part of its key", Quote(path))
		}
		parts[i] = escapeID(text, len(paths) > 1)
	}
	return strings.Join(parts, "/"), nil
}

func isUUID(s string) bool {
	return len(s) == 36 && s[8] == '-' && s[13] == '-' && s[18] == '-' && s[23] == '-' && isHex(s[:8]+s[9:13]+s[14:18]+s[19:23]+s[24:])
}

func isHex(s string) bool { return s != "" && strings.Trim(s, "0123456789abcdefABCDEF") == "" }
