package foreign

import (
	"bytes"
	"regexp"
	"sync"
)

// shellValuePattern matches the non-JSON values that the MongoDB shell and old versions of
// mongoexport write. It also matches JSON strings, so that ShellToExtendedJSON does not replace
// such notation inside a string.
var shellValuePattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[+-]?(?:NaN|Infinity)\b|\b(ObjectId|ISODate|NumberLong|NumberInt|NumberDecimal|UUID)\(\s*"?([^"()\\\s]*)"?\s*\)`)
})

// shellWrappers maps the shell's functions to the type wrappers of Extended JSON. The empty name is
// for NaN and Infinity, which are not function calls.
var shellWrappers = map[string]string{
	"": "$numberDouble", "ObjectId": "$oid", "ISODate": "$date", "NumberLong": "$numberLong", "NumberInt": "$numberInt",
	"NumberDecimal": "$numberDecimal", "UUID": "$uuid",
}

// ShellToExtendedJSON replaces shell notation such as NaN and ObjectId("…") with Extended JSON, in
// text that failed to parse. It returns nil if the text has no such notation.
func ShellToExtendedJSON(text []byte) []byte {
	changed := false
	out := shellValuePattern().ReplaceAllFunc(text, func(found []byte) []byte {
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
