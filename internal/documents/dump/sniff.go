package dump

import "bytes"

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
