package foreign

import (
	"bytes"
	"regexp"
	"sync"
)

// shellValue finds strings, to pass over them, and what old versions of mongoexport and the shell write that is not JSON.
var shellValue = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[+-]?(?:NaN|Infinity)\b|\b(ObjectId|ISODate|NumberLong|NumberInt|NumberDecimal|UUID)\(\s*"?([^"()\\\s]*)"?\s*\)`)
})

var shellWrappers = map[string]string{
	"": "$numberDouble", "ObjectId": "$oid", "ISODate": "$date", "NumberLong": "$numberLong", "NumberInt": "$numberInt", "NumberDecimal": "$numberDecimal", "UUID": "$uuid",
}

// FromShell returns a text that did not parse with Extended JSON in place of NaN, ObjectId("…") and their like; nil if it has none.
func FromShell(text []byte) []byte {
	changed := false
	out := shellValue().ReplaceAllFunc(text, func(found []byte) []byte {
		if found[0] == '"' {
			return found
		}
		changed = true
		function, value, isCall := bytes.Cut(found, []byte("("))
		if !isCall {
			function, value = nil, found
		}
		return []byte(`{"` + shellWrappers[string(function)] + `":"` + string(bytes.Trim(value, "\") \t\r\n")) + `"}`)
	})
	if !changed {
		return nil
	}
	return out
}
