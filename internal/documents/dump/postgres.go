package dump

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"sync"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// wrapping is the framing or escaping that PostgreSQL's tools add to JSON output.
type wrapping uint8

const (
	noWrapping wrapping = iota
	psqlTable           // a header, a + at the end of each continued line, and a row count
	copyText            // COPY: backslashes are doubled, and line breaks are \n
	copyCSV             // COPY … CSV: each value is quoted, and its quotes are doubled
)

var wrappingNotes = [...]string{
	psqlTable: "psql's table layout was removed",
	copyText:  "the backslashes that COPY doubles were restored",
	copyCSV:   "the CSV quotes that COPY puts around each row were removed",
}

// jsonFunctions matches the names of the functions that return JSON, which psql uses as column names.
const jsonFunctions = `row_to_json|to_jsonb?|jsonb?_agg|array_to_json|jsonb?_build_object|jsonb_pretty`

// psqlHeader matches psql's column header: any name above a horizontal rule or, without a rule, the
// name of a function that returns JSON. Its first submatch starts after the header, at the JSON or
// at the row count.
var psqlHeader = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*(?:[^\n|{\[]+\n(?:-|─){3,}|` + jsonFunctions + `)[ \r]*\n(\s*(?:[{\[]|\(\d+ rows?\)))`)
})

var (
	// psqlColumn matches the name of a column in psql's unaligned format.
	psqlColumn = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:[\pL_][\pL\d_]*|\?column\?)$`) })
	// psqlRowCount matches the row count at the end of psql's output.
	psqlRowCount = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\n\(\d+ rows?\)\s*$`) })
	// quotedObject matches the start of an object, or of an array of objects, in CSV quotes.
	quotedObject = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^"(?:\[\s*)?\{\s*""`) })
)

// wideHeaderIndent is less than the indentation of any header of psql that exceeds sniffBytes. psql
// centers the header above the longest row.
const wideHeaderIndent = sniffBytes / 16

// detectWrapping detects the wrapping from the first bytes of a file, and returns the size of
// psql's header, or 0 if there is none.
//
// Without a header, each wrapping has a telltale sign: a quoted object with doubled quotes for
// copyCSV, a + at the end of a line for psqlTable, and \\", \N or \n before a space for copyText. The
// last two signs can also occur in plain JSON, so they count only if b is malformed as it is, and
// well-formed without the wrapping. Indented JSON in quotes is left to CSV if isTable is set.
func detectWrapping(b []byte, isTable bool) (w wrapping, headerBytes int) {
	if found := psqlHeader().FindSubmatchIndex(b[:min(len(b), sniffBytes)]); found != nil {
		return psqlTable, found[2]
	}
	b = bytes.TrimLeft(b, blanks)
	if start := quotedObject().Find(b); start != nil && !(isTable && bytes.ContainsAny(start, blanks)) {
		row, rest, _ := cutValue(bytes.TrimLeft(removeWrapping(copyCSV, b), blanks))
		otherCells, _, _ := bytes.Cut(rest, newline)
		if len(bytes.Trim(otherCells, blanks+",")) == 0 && (isJSON(row) || len(b) >= sniffBytes) {
			return copyCSV, 0
		}
	}
	if first := bytes.TrimLeft(b, blanks+copyNull); !hasPrefix(first, []byte("{")) && !hasPrefix(first, []byte("[")) {
		return noWrapping, 0
	}
	if bytes.Contains(b, []byte("+\n")) || bytes.Contains(b, []byte("+\r\n")) {
		if !isWellFormed(b) && isWellFormed(removeWrapping(psqlTable, b)) {
			return psqlTable, 0
		}
	}
	if bytes.Contains(b, []byte(`\\"`)) || bytes.Contains(b, []byte(`\n `)) || bytes.Contains(b, []byte(copyNull)) {
		if !isWellFormed(b) && hasOnlyCopyEscapes(b) && isWellFormed(removeWrapping(copyText, b)) {
			return copyText, 0
		}
	}
	return noWrapping, 0
}

func isJSON(b []byte) bool {
	_, err := jsondoc.Parse(b)
	return err == nil
}

// isWellFormed reports whether b is a sequence of objects or arrays of objects. If b starts with an
// object, only objects may follow, each after at most one comma, as sequenceDecoder requires.
//
// b may be only the first sniffBytes of the file, of which as little as half remains once a
// wrapping is removed. If b is at least that long, its last object may therefore be incomplete. An
// incomplete object is not the last one if a later line of b starts another object.
func isWellFormed(b []byte) bool {
	maybeTruncated := len(b) >= sniffBytes/2
	onlyObjects := hasPrefix(bytes.TrimLeft(b, blanks), []byte("{"))
	for {
		if onlyObjects {
			b = bytes.TrimPrefix(bytes.TrimLeft(b, blanks), []byte(","))
			if b = bytes.TrimLeft(b, blanks); len(b) > 0 && b[0] != '{' {
				return false
			}
		}
		if b = bytes.TrimLeft(b, blanks+",[]"); len(b) == 0 {
			return true
		}
		value, rest, complete := cutValue(b)
		if !complete && maybeTruncated && b[0] == '{' && !bytes.Contains(b, []byte("}\n{")) {
			return true
		}
		if !complete || !isJSON(value) {
			return false
		}
		b = rest
	}
}

// hasOnlyCopyEscapes reports whether all backslashes in b are escapes that COPY writes.
func hasOnlyCopyEscapes(b []byte) bool {
	for i := 0; i+1 < len(b); i++ {
		if b[i] != '\\' {
			continue
		}
		if i++; bytes.IndexByte([]byte(`\nrtN`), b[i]) < 0 {
			return false
		}
	}
	return true
}

// checkDoubledBackslashes checks whether COPY may have doubled the backslashes of a valid document.
// suspect is true if there are backslashes, and halving each run of them would leave valid JSON
// escapes, such as \n. refuted is true if some run has an odd length or would leave an invalid
// escape. Only a run whose half is odd can do the latter, because its last backslash then escapes
// the character after the run.
func checkDoubledBackslashes(b []byte) (suspect, refuted bool) {
	for {
		i := bytes.IndexByte(b, '\\')
		if i < 0 {
			return suspect, false
		}
		rest := bytes.TrimLeft(b[i:], `\`)
		run := len(b) - i - len(rest)
		if run%2 == 1 || run%4 == 2 && (len(rest) == 0 || bytes.IndexByte([]byte("nrtbfu/"), rest[0]) < 0) {
			return false, true
		}
		suspect, b = true, rest
	}
}

var doubledBackslashes = foreign.Finding{
	What:   `every backslash is doubled, as in \\n, and was imported that way`,
	Remedy: `if PostgreSQL's COPY wrote the file, set the origin to "postgresql-copy"`,
}

// removeWrapping returns b without the wrapping w.
func removeWrapping(w wrapping, b []byte) []byte {
	out, _ := io.ReadAll(newUnwrapper(w, bytes.NewReader(b))) // reading from memory cannot fail
	return out
}

// unwrapper is a reader that removes a wrapping. It preserves line numbers, so that error messages
// refer to the right lines.
type unwrapper struct {
	in       *bufio.Reader
	wrapping wrapping
	// midLine is false at the start of a line.
	midLine bool
	inside  bool // inside quotes for copyCSV; inside the row count line for psqlTable
	err     error
}

func newUnwrapper(w wrapping, in io.Reader) *unwrapper {
	return &unwrapper{in: bufio.NewReaderSize(in, sniffBytes), wrapping: w}
}

func (u *unwrapper) Read(p []byte) (n int, err error) {
	for ; u.err == nil && n < len(p) && (n == 0 || u.in.Buffered() > 0); n++ {
		var c byte
		if c, u.err = u.in.ReadByte(); u.err != nil {
			break
		}
		p[n], u.midLine = u.translate(c), c != '\n'
	}
	return n, u.err
}

// translate returns the output byte for the input byte c. A byte of the wrapping becomes a space.
// If c starts an escape of two bytes, translate consumes the second one.
func (u *unwrapper) translate(c byte) byte {
	switch {
	case u.wrapping == copyText && c == '\\':
		if u.accept('\\') {
			return c
		}
		if u.accept('n') || u.accept('r') || u.accept('t') {
			return ' ' // in JSON, these characters occur only as white space
		}
		if !u.midLine && u.accept('N') {
			return ' ' // a NULL row is an empty line, as in the other wrappings
		}
	case u.wrapping == copyCSV && c == '"':
		if u.inside && u.accept('"') {
			return c
		}
		u.inside = !u.inside
		return ' '
	case u.wrapping == psqlTable && (u.inside || c == '(' && !u.midLine):
		if u.inside = c != '\n'; u.inside {
			return ' '
		}
	case u.wrapping == psqlTable && c == '+':
		if next := u.peek(); next == '\n' || next == '\r' {
			return ' '
		}
	}
	return c
}

// peek returns the next byte, or 0 at the end.
func (u *unwrapper) peek() byte {
	next, err := u.in.Peek(1)
	if err != nil {
		u.err = err
		return 0
	}
	return next[0]
}

// accept consumes the next byte if it is c, and reports whether it did.
func (u *unwrapper) accept(c byte) bool {
	if u.peek() != c {
		return false
	}
	_, _ = u.in.Discard(1) // cannot fail, because the byte is buffered
	return true
}

// unwrap detects a wrapping by PostgreSQL's tools, and makes r read the JSON inside it.
func (r *Reader) unwrap() {
	if r.opts.Origin != AnyOrigin && r.opts.Origin != PostgreSQL && r.opts.Origin != PostgreSQLCopy || r.format == Dump || r.format == CSV {
		return
	}
	b := r.text.lookAhead(sniffBytes)
	b = b[:min(len(b), sniffBytes)]
	if startsWithDump(bytes.TrimLeft(b, blanks)) {
		return
	}
	w, headerBytes := detectWrapping(b, r.opts.describesTable())
	if w == noWrapping && r.skipOtherHeader(b) {
		w = psqlTable
	}
	if w == noWrapping && r.opts.Origin == PostgreSQLCopy {
		w = copyText
	}
	if w == noWrapping {
		return
	}
	r.text.advance(headerBytes)
	r.text.filter(func(in io.Reader) io.Reader { return newUnwrapper(w, in) })
	r.wrapping, r.report.Origin = w, PostgreSQL
	r.log.Add(foreign.Finding{What: wrappingNotes[w]})
	if c, _ := r.text.peek(); c != '[' {
		r.format = Lines
	}
}

// skipOtherHeader consumes a header of psql that psqlHeader cannot match, and reports whether there
// was one. b holds the first sniffBytes of the file. Such a header is either longer than b, or has
// any name and no rule. The latter counts only if the origin or a row count confirms it.
func (r *Reader) skipOtherHeader(b []byte) bool {
	lines := linesDecoder{text: r.text}
	skipLine := func() {
		r.text.peek()
		_, _ = lines.consume(false) // The next read returns the error again.
	}
	if len(b) == sniffBytes && len(b)-len(bytes.TrimLeft(b, " ")) >= wideHeaderIndent && !bytes.ContainsAny(b, "{[,;|\t") {
		if c, ok := r.text.peek(); !ok || c == '{' || c == '[' {
			return false
		}
		skipLine()
		if c, _ := r.text.peek(); c != '{' && c != '[' {
			skipLine() // the rule
		}
		return true
	}
	name, _, ok := cutTitle(b)
	if ok && !r.opts.describesTable() && psqlColumn().Match(name) && (r.opts.Origin == PostgreSQL || psqlRowCount().Match(b)) {
		skipLine()
		return true
	}
	return false
}
