package dump

import "bytes"

// byteOrderMark is what some programs put before UTF-8.
var byteOrderMark = []byte{0xEF, 0xBB, 0xBF}

// hintForm is what to do when the first bytes do not tell.
const hintForm = "dumps, JSON and CSV are read, plain or compressed with gzip or zstd"

// sniff tells the form by the first bytes:
//
//   - [ begins an array of documents;
//   - { begins a dump if the first member is BuildVersion; else JSON lines if the first value ends on its line, or a line
//     longer than sniffBytes begins with it; else objects in a row, with or without line breaks;
//   - other text is CSV.
//
// It consumes nothing but white space in front; of CSV only lines of it, as the first column may have no name.
func sniff(t *text) (Form, error) {
	blank := t.blank(sniffBytes)
	if len(t.seen()) > blank && t.seen()[blank] != '[' && t.seen()[blank] != '{' {
		t.advance(bytes.LastIndexByte(t.seen()[:blank], '\n') + 1)
		return CSV, sniffText(t)
	}
	c, ok := t.peek()
	if !ok {
		if err := t.ended(); err != nil {
			return AnyForm, asCut(err)
		}
		return AnyForm, &FormError{Msg: "the file is empty", Hint: hintForm}
	}
	switch c {
	case '[':
		return Array, nil
	case '{':
		return sniffObject(t), nil
	}
	return CSV, sniffText(t)
}

// sniffObject tells the forms that begin with an object.
func sniffObject(t *text) Form {
	b := t.see(sniffBytes)
	b = b[:min(len(b), sniffBytes)]
	if beginsDump(b) {
		return Dump
	}
	var x extent
	n, _ := x.scan(b)
	if bytes.IndexByte(b[:n], '\n') >= 0 || hasPrefix(bytes.TrimLeft(b[n:], " \t\r"), []byte("{")) {
		return Single
	}
	return Lines
}

func beginsDump(b []byte) bool {
	return hasPrefix(b, []byte("{")) && hasPrefix(bytes.TrimLeft(b[1:], blanks), []byte(`"`+buildVersion+`"`))
}

// delimiters are what separates cells, the likelier first.
var delimiters = []byte{',', ';', '\t', '|'}

// checkDelimiter refuses what cannot separate cells; 0 stands for a delimiter that is yet to be found.
func checkDelimiter(c byte) error {
	if c == '"' || c == '\n' || c == '\r' || c >= 0x80 {
		return &OptionError{Option: "Delimiter", Msg: "an ASCII character other than a quote or a line's end is needed"}
	}
	return nil
}
