package dump

import (
	"bytes"
	"regexp"
	"sync"
)

// titledJSON matches up to five lines of text without a sign of CSV other than commas, and the start
// of an object or of an array of objects below them.
var titledJSON = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*([^\n\t;|]+\n(?:[^\n\t;|"]*\n){0,4}?)\s*((?:\[\s*)?\{)`)
})

// cutTitle splits b into a title and the JSON value after it, if that value is an object or an
// array of objects that fills its lines and cannot be a row of CSV. The value is incomplete if it
// extends beyond sniffBytes.
func cutTitle(b []byte) (title, value []byte, ok bool) {
	found := titledJSON().FindSubmatchIndex(b)
	if found == nil {
		return nil, nil, false
	}
	value, rest, complete := cutValue(b[found[4]:])
	rest, _, _ = bytes.Cut(rest, newline)
	ok = complete && isJSON(value) && len(bytes.TrimSpace(rest)) == 0 || !complete && len(b) >= sniffBytes
	return bytes.TrimSpace(b[:found[3]]), value, ok && memberName().Match(value) && bytes.ContainsAny(value, ",\n")
}

// memberName matches the start of an object with a member, unless CSV has doubled its quotes.
var memberName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\[\s]*\{\s*"[^"]+"\s*:`) })

// sniffTitledJSON returns the format of a file that sniff takes for CSV. That is Lines for JSON
// Lines below a title, whose lines become bad items. Other JSON below a title is rejected.
func sniffTitledJSON(w *window) (Format, error) {
	b := w.lookAhead(sniffBytes)
	_, value, ok := cutTitle(b[:min(len(b), sniffBytes)])
	if !ok || rejectOtherFormats(w) != nil {
		return CSV, nil
	}
	if value[0] == '{' && !bytes.Contains(value, newline) {
		return Lines, nil
	}
	return AnyFormat, &FormatError{Msg: "the file is JSON preceded by other text", Hint: "remove the lines before the JSON"}
}
