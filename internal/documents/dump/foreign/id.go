package foreign

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// keyText returns a scalar as part of an ID; false for null and the empty string.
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

// idPart percent-encodes what no ID may contain. In one part of several it encodes slashes too, so that different keys stay different.
func idPart(text string, ofSeveral bool) string {
	encoded := func(r rune) bool { return r < ' ' || r == 0x7f || r == '\\' || ofSeveral && (r == '/' || r == '%') }
	if !strings.ContainsFunc(text, encoded) {
		return text
	}
	var id []byte
	for _, c := range []byte(text) {
		if encoded(rune(c)) {
			id = fmt.Appendf(id, "%%%02X", c)
		} else {
			id = append(id, c)
		}
	}
	return string(id)
}

// closed percent-encodes a last / or |. An ID that ends with one asks the server for a new ID, so each save of the document would add a copy.
func closed(id string) string {
	if last := len(id) - 1; last >= 0 && (id[last] == '/' || id[last] == '|') {
		return fmt.Sprintf("%s%%%02X", id[:last], id[last])
	}
	return id
}

// idOf returns the ID for a key: its text, or for an object or array that of its values, joined by slashes.
func idOf(key jsondoc.Value) string {
	if key.Kind() != jsondoc.Object && key.Kind() != jsondoc.Array {
		text, _ := keyText(key)
		return idPart(text, false)
	}
	parts := make([]string, 0, key.Len())
	for v := range key.Items() {
		text := v.Str()
		if v.Kind() != jsondoc.String {
			text = string(v.Raw())
		}
		parts = append(parts, idPart(text, true))
	}
	return strings.Join(parts, "/")
}

// idAt returns the ID that the values at some paths make. A field whose name has a dot comes before a path.
func idAt(doc jsondoc.Value, paths []string) (string, error) {
	parts := make([]string, len(paths))
	for i, path := range paths {
		v, ok := doc.Field(path)
		if !ok {
			v, _ = doc.Path(path)
		}
		text, ok := keyText(v)
		if !ok {
			return "", invalid("the document has no string or number in %s, which is part of its key", Quote(path))
		}
		parts[i] = idPart(text, len(paths) > 1)
	}
	return strings.Join(parts, "/"), nil
}

func isUUID(s string) bool {
	return len(s) == 36 && s[8] == '-' && s[13] == '-' && s[18] == '-' && s[23] == '-' && isHex(s[:8]+s[9:13]+s[14:18]+s[19:23]+s[24:])
}

func isHex(s string) bool { return s != "" && strings.Trim(s, "0123456789abcdefABCDEF") == "" }
