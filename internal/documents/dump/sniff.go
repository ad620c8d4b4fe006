package dump

import (
	"bytes"
	"regexp"
	"sync"
)

// byteOrderMark is the UTF-8 byte order mark, which some programs write.
var byteOrderMark = []byte{0xEF, 0xBB, 0xBF}

// hintFormat is the hint for a file whose format is not recognized.
const hintFormat = "the supported formats are dumps, JSON, CSV, BSON and .xlsx, plain or compressed with gzip or zstd"

// sniff detects the format from the first bytes:
//
//   - [ starts an array of documents (Array).
//   - { starts a dump (Dump) if the first member is BuildVersion.
//   - Otherwise, { starts a sequence of one or more objects (Single) if the first object spans
//     several lines, or if another object follows it on the same line.
//   - Otherwise, { starts JSON Lines (Lines). Only sniffBytes are inspected, so this includes any
//     first line that is longer.
//   - A first object that is not closed in its line is a bad line of JSON Lines (Lines) if the next
//     line starts another object.
//   - Any other text is CSV.
//
// sniff consumes only leading white space. For CSV it consumes only whole blank lines, because the
// first column may have no name, so that the header starts with a tab as its delimiter.
func sniff(w *window) (Format, error) {
	spaceBytes := w.leadingSpace(sniffBytes)
	if len(w.buffered()) > spaceBytes && w.buffered()[spaceBytes] != '[' && w.buffered()[spaceBytes] != '{' {
		w.advance(bytes.LastIndexByte(w.buffered()[:spaceBytes], '\n') + 1)
		return CSV, rejectBinary(w)
	}
	c, ok := w.peek()
	if !ok {
		if err := w.readError(); err != nil {
			return AnyFormat, asTruncated(err)
		}
		return AnyFormat, &FormatError{Msg: "the file is empty", Hint: hintFormat}
	}
	switch c {
	case '[':
		return Array, nil
	case '{':
		return sniffObject(w), nil
	}
	return CSV, rejectBinary(w)
}

// sniffObject distinguishes the formats that start with an object.
func sniffObject(w *window) Format {
	b := w.lookAhead(sniffBytes)
	b = b[:min(len(b), sniffBytes)]
	if startsWithDump(b) {
		return Dump
	}
	x := itemScanner{column: w.position(0).Col}
	n, _ := x.scan(b)
	if (x.unclosed || x.needsLookahead) && !bytes.Contains(bytes.TrimRight(b[:n], blanks), newline) {
		if x.unclosed || x.endsBefore(w, n) {
			return Lines
		}
		return Single
	}
	if bytes.IndexByte(b[:n], '\n') >= 0 || hasPrefix(bytes.TrimLeft(b[n:], " \t\r"), []byte("{")) {
		return Single
	}
	return Lines
}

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

func startsWithDump(b []byte) bool {
	return hasPrefix(b, []byte("{")) && hasPrefix(bytes.TrimLeft(b[1:], blanks), []byte(`"`+buildVersionMember+`"`))
}

// delimiters lists the cell delimiters that can be detected, the most likely first.
var delimiters = []byte{',', ';', '\t', '|'}

// checkDelimiter returns an error if c cannot be a delimiter. It accepts 0, which means that the
// delimiter will be detected.
func checkDelimiter(c byte) error {
	if c == '"' || c == '\n' || c == '\r' || c >= 0x80 {
		return &OptionError{Option: "Delimiter", Msg: "it must be an ASCII character other than a quote or a line break"}
	}
	return nil
}
